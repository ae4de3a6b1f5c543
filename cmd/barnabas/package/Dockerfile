# The small image: only the binary and the public CA certificates.
#
#   docker build -f cmd/barnabas/package/Dockerfile -t barnabas .
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /image/barnabas ./cmd/barnabas && mkdir -m 700 /image/data && mkdir -m 1777 /image/tmp

FROM scratch
COPY --from=build --chown=65534:65534 /image /
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
USER 65534:65534
ENV BARNABAS_DEFAULTS="listeners=PLAINTEXT://:9092 log.dir=/data"
# /dev/shm is writable even if the root file system is read-only.
ENV BARNABAS_HEALTH_SOCKET=/dev/shm/barnabas-health
VOLUME /data
# Port 8081 is for BARNABAS_SCHEMA_REGISTRY=:8081.
EXPOSE 9092 8081
HEALTHCHECK --interval=2s --timeout=10s --start-period=5m CMD ["/barnabas", "health"]
ENTRYPOINT ["/barnabas"]
CMD ["start"]
