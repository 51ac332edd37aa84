# Builds a server image: docker build -f packaging/Dockerfile -t terrarium .
# With --target simulator, the image also has `terrarium sim` and `terrarium test-server`.
# Paths and variables match the official ZooKeeper image (packaging/entrypoint.sh), so existing compose files keep working.
FROM docker.io/library/debian:12 AS build
ENV DEBIAN_FRONTEND=noninteractive
RUN apt-get update && apt-get install -y --no-install-recommends \
        ca-certificates binutils libc6-dev ninja-build pkg-config dpkg-dev file git libxxhash-dev libdeflate-dev zlib1g-dev \
        libssl-dev libuv1-dev libmicrohttpd-dev libedit-dev libdw-dev libjemalloc-dev libkrb5-dev libraft-dev \
        clang-22 llvm-22 lld-22 wasi-libc libclang-rt-22-dev-wasm32 && \
    rm -rf /var/lib/apt/lists/*
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY .python-version /source/
COPY tools/install_toolchain /source/tools/
RUN /source/tools/install_toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
WORKDIR /source
COPY . .
# QUICK=yes compiles each file once: without profile-guided optimisation, and without the simulator for web pages.
ARG QUICK=no
RUN if [ "$QUICK" = yes ]; then \
        cmake --preset release -B build-shipped -DTERRARIUM_TESTS=OFF -DTERRARIUM_LEAN=ON; \
    else \
        cmake --preset profile -DTERRARIUM_TESTS=OFF && cmake --build --preset profile && \
        cmake --preset shipped -DTERRARIUM_TESTS=OFF; \
    fi && \
    cmake --build build-shipped --target installed && \
    cd build-shipped && cpack -G DEB -B /package && cpack -G DEB --config CPackServer.cmake -B /package

FROM docker.io/library/debian:12-slim AS server
ENV DEBIAN_FRONTEND=noninteractive
COPY --from=build /package/terrarium-server_*.deb /tmp/
# The user has the same UID as in the official image, so existing volumes can be reused. Health checks in compose files use nc
# and wget. New volumes get the mode of these directories, so that a container can run as any user.
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/terrarium-server_*.deb libgssapi-krb5-2 netcat-openbsd wget && \
    rm -rf /var/lib/apt/lists/* /tmp/terrarium-server_*.deb && \
    groupadd -r -g 1000 zookeeper && useradd -r -g zookeeper -u 1000 zookeeper && \
    install -d -o zookeeper -g zookeeper /conf && install -d -o zookeeper -g zookeeper -m 1777 /data /datalog /logs
ENV ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs ZOOCFGDIR=/conf \
    ZOO_TICK_TIME=2000 ZOO_INIT_LIMIT=5 ZOO_SYNC_LIMIT=2 ZOO_AUTOPURGE_PURGEINTERVAL=0 ZOO_AUTOPURGE_SNAPRETAINCOUNT=3 \
    ZOO_MAX_CLIENT_CNXNS=60 ZOO_STANDALONE_ENABLED=true ZOO_ADMINSERVER_ENABLED=true
COPY packaging/entrypoint.sh /docker-entrypoint.sh
RUN ln -s /docker-entrypoint.sh /usr/local/bin/entrypoint.sh
VOLUME ["/data", "/datalog", "/logs"]
# The client, quorum, election and HTTP admin ports.
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
# A server that responds is healthy even without a quorum, because the other servers may be waiting for it before they start.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
    CMD ["bash", "-c", ". zkEnv.sh && zk_find_port >/dev/null && [ -n \"$(zk_ask ruok)\" ]"]
ENTRYPOINT ["/docker-entrypoint.sh"]
# zkServer.sh also takes settings from JVMFLAGS.
CMD ["zkServer.sh", "start-foreground"]

FROM server AS simulator
COPY --from=build /package/terrarium_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/terrarium_*.deb && \
    rm -rf /var/lib/apt/lists/* /tmp/terrarium_*.deb

# The last stage is the default.
FROM server
