# The drop-in image, which stands in for apache/kafka, confluentinc/cp-kafka and bitnami/kafka.
# Testcontainers for Node and Python compare the tag with Confluent's versions.
#
#   docker build -f cmd/barnabas/package/kafka/Dockerfile -t barnabas-kafka:8.0.0 .
FROM golang:1.27 AS build
RUN apt-get update && apt-get install -y --no-install-recommends busybox netcat-openbsd
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /image/usr/bin/barnabas ./cmd/barnabas && cmd/barnabas/package/kafka/assemble /image

FROM scratch
COPY --from=build /image /
USER 1000:0
WORKDIR /home/appuser
ENV PATH=/usr/bin HOME=/home/appuser
ENV BARNABAS_DEFAULTS="listeners=PLAINTEXT://:9092 log.dir=/var/lib/kafka/data"
ENV BARNABAS_HEALTH_SOCKET=/dev/shm/barnabas-health
VOLUME /var/lib/kafka/data
EXPOSE 9092
HEALTHCHECK --interval=2s --timeout=10s --start-period=5m CMD ["barnabas", "health"]
# There is no ENTRYPOINT, because Testcontainers replaces the command with a shell.
CMD ["/etc/kafka/docker/run"]
