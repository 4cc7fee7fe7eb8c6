# hearsayd in a container:
#
#   docker build -f deploy/Dockerfile -t hearsay .
#   docker run --read-only --cap-drop ALL -v hearsay:/var/lib/hearsay --network host hearsay
#
# A fleet member starts only with --cluster-key-file, TLS on the bus, or --bus-allow.
#
# Docker's own seccomp profile refuses io_uring, and the node runs on epoll; for io_uring
# add --security-opt seccomp=deploy/seccomp.json.
ARG BASE=debian:12-slim

FROM $BASE AS build
COPY . /src
WORKDIR /src
# Git tells the build its version.
RUN apt-get update && apt-get install -y --no-install-recommends git
RUN tools/dev package

FROM $BASE
COPY --from=build /src/build-package/hearsay_*.deb /tmp/
# redis-cli is for people, and for what Kubernetes runs before it stops a node. HTTPS checks
# need ca-certificates. The user's number must not change, because it owns the files of volumes.
RUN groupadd --system --non-unique --gid 999 hearsay \
    && useradd --system --non-unique --uid 999 --gid 999 --home-dir /var/lib/hearsay \
        --shell /usr/sbin/nologin hearsay \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        /tmp/hearsay_*.deb redis-tools ca-certificates \
    && rm -rf /tmp/hearsay_*.deb /var/lib/apt/lists/* /var/cache/apt/*.bin \
    && install -d -o hearsay -g hearsay -m 0750 /var/lib/hearsay
USER 999:999
WORKDIR /var/lib/hearsay
VOLUME /var/lib/hearsay
EXPOSE 6379 16379
STOPSIGNAL SIGTERM
# A line back is a sign of life, also "-NOAUTH ...". No redis-cli: it would want
# the password and the certificates.
ENV HEARSAY_PORT=6379
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s --retries=3 \
    CMD ["/usr/share/hearsay/alive"]
ENTRYPOINT ["/usr/bin/hearsayd"]
CMD ["/etc/hearsay/hearsay.conf", "--dir", "/var/lib/hearsay", "--bind", "* -::*"]
