"""Authenticates confluent-kafka-python (librdkafka) with each SASL mechanism. See matrix/login."""
import os
import sys
import time

from confluent_kafka.admin import AdminClient

with open(os.environ["LOGIN_PASSWORD_FILE"]) as f:
    password = f.read().strip()
failed = False
for mechanism in ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"]:
    for given in [password, password + "x"]:
        refusals = []
        admin = AdminClient({
            "bootstrap.servers": os.environ["BOOTSTRAP"], "security.protocol": "SASL_SSL", "sasl.mechanism": mechanism,
            "ssl.ca.location": os.environ["LOGIN_AUTHORITY"],
            "sasl.username": os.environ["LOGIN_USER"], "sasl.password": given, "error_cb": refusals.append, "log_level": 0,
        })
        served, deadline = False, time.time() + 5
        while not served and not refusals and time.time() < deadline:
            admin.poll(0.1)
            try:
                admin.list_topics(timeout=0.5)
                served = True
            except Exception:  # the client retries forever, and reports authentication failures separately
                pass
        if served != (given == password) or not served and not any("uthentication" in str(r) for r in refusals):
            failed = True
            print(f"librdkafka, {mechanism}, right password: {given == password}, served: {served}, errors: {refusals}")
if failed:
    sys.exit(1)
print("librdkafka authenticates with 3 mechanisms, and wrong passwords are rejected")
