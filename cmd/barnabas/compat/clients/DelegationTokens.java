import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;

/**
 * Checks the rules of delegation tokens with Apache Kafka's Java client. The argument is the client
 * config of a super user, for a broker with SCRAM and an authorizer. Apache Kafka passes too.
 */
public class DelegationTokens {
    static final Properties file = new Properties();
    static boolean failed;

    public static void main(String[] args) throws Exception {
        try (var in = Files.newInputStream(Path.of(args[0]))) { file.load(in); }
        try (var root = Admin.create(file)) {
            var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
            for (String name : List.of("owner", "renewer", "scheduler")) {
                root.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(name, scram, "secret"))).all().get();
            }
            allow(root, "scheduler", AclOperation.CREATE_TOKENS, ResourceType.USER, "User:owner");
            allow(root, "owner", AclOperation.DESCRIBE, ResourceType.CLUSTER, "kafka-cluster");
        }
        try (Admin owner = connect("owner"); Admin renewer = connect("renewer"); Admin scheduler = connect("scheduler")) {
            var options = new CreateDelegationTokenOptions().owner(user("owner")).renewers(List.of(user("renewer")));
            expect("create for another user without an ACL", renewer.createDelegationToken(options).delegationToken(),
                "DelegationTokenAuthorizationException");
            DelegationToken token = scheduler.createDelegationToken(options).delegationToken().get();
            DelegationToken own = owner.createDelegationToken().delegationToken().get();
            // Apache Kafka publishes a new token asynchronously.
            for (int i = 0; i < 100 && owner.describeDelegationToken().delegationTokens().get().size() < 2; i++) Thread.sleep(100);
            expect("renew as the owner", owner.renewDelegationToken(token.hmac()).expiryTimestamp(), "");
            expect("renew as a renewer", renewer.renewDelegationToken(token.hmac()).expiryTimestamp(), "");
            expect("renew as the requester", scheduler.renewDelegationToken(token.hmac()).expiryTimestamp(),
                "DelegationTokenOwnerMismatchException");
            expect("expire as another user", renewer.expireDelegationToken(own.hmac()).expiryTimestamp(),
                "DelegationTokenOwnerMismatchException");
            for (Admin admin : List.of(owner, renewer, scheduler)) {
                var want = admin == owner ? List.of(token, own) : List.of(token);
                var got = admin.describeDelegationToken().delegationTokens().get();
                check("describe returns " + got, "" + (got.size() == want.size() && got.containsAll(want)), "true");
            }
            for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512")) {
                try (var holder = connect(mechanism, token)) {
                    expect("use the owner's ACL", holder.describeAcls(AclBindingFilter.ANY).values(), "");
                    expect("create with a token", holder.createDelegationToken().delegationToken(),
                        "UnsupportedByAuthenticationException");
                    expect("describe with a token", holder.describeDelegationToken().delegationTokens(),
                        "UnsupportedByAuthenticationException");
                }
            }
            expect("expire", renewer.expireDelegationToken(token.hmac()).expiryTimestamp(), "");
            expect("renew a removed token", owner.renewDelegationToken(token.hmac()).expiryTimestamp(),
                "DelegationTokenNotFoundException");
            try (var holder = connect("SCRAM-SHA-256", token)) {
                expect("authenticate with a removed token", holder.listTopics().names(), "SaslAuthenticationException");
            }
        }
        if (failed) System.exit(1);
        System.out.println("Java's client creates, renews, describes, uses and expires delegation tokens");
    }

    static KafkaPrincipal user(String name) { return new KafkaPrincipal("User", name); }

    static void allow(Admin root, String name, AclOperation operation, ResourceType type, String resource) throws Exception {
        var entry = new AccessControlEntry("User:" + name, "*", operation, AclPermissionType.ALLOW);
        root.createAcls(List.of(new AclBinding(new ResourcePattern(type, resource, PatternType.LITERAL), entry))).all().get();
    }

    static Admin connect(String name) { return connect("SCRAM-SHA-256", name, "secret", false); }

    static Admin connect(String mechanism, DelegationToken token) {
        return connect(mechanism, token.tokenInfo().tokenId(), token.hmacAsBase64String(), true);
    }

    static Admin connect(String mechanism, String name, String password, boolean isToken) {
        var p = new Properties();
        p.putAll(file);
        p.put("sasl.mechanism", mechanism);
        p.put("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + name
            + "\" password=\"" + password + "\" tokenauth=\"" + isToken + "\";");
        return Admin.create(p);
    }

    /** Waits for the result, and compares the class of its exception, or "" for success, with want. */
    static void expect(String what, KafkaFuture<?> result, String want) throws Exception {
        try {
            result.get(30, TimeUnit.SECONDS);
            check(what, "", want);
        } catch (ExecutionException e) {
            check(what, e.getCause().getClass().getSimpleName(), want);
        }
    }

    static void check(String what, String got, String want) {
        if (got.equals(want)) return;
        System.out.println(what + ": got \"" + got + "\", want \"" + want + "\"");
        failed = true;
    }
}
