# The image of DistKV. compose.yaml uses it, and docs/operate/compose.md explains both.
FROM debian:12-slim AS build
# ./dev compiles at this path everywhere, so that ccache knows the files again.
WORKDIR /tmp/distkv-tree
# Debian's GCC and CMake are too old, so ./dev fetches newer ones with micromamba.
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN apt-get -q update && apt-get -qq install -y --no-install-recommends ca-certificates patchelf
COPY dev ./
COPY tools/packages.txt tools/toolchain.sh tools/
RUN ./dev packages build
COPY . .
# The last command lists the Debian packages of the libraries that the program loads.
RUN --mount=type=cache,id=distkv,target=/root/.cache/ccache \
    ./dev build release distkv && \
    tools/package/install_program.sh /distkv && \
    rm -r build && \
    ldd /distkv/bin/distkv | grep -oP '=> \K/\S+' | grep -v ^/distkv/ | xargs readlink -f | sed 's|.*/|*/|' | \
        xargs dpkg-query --search | cut -d : -f 1 | sort -u >/libraries

FROM debian:12-slim
COPY --from=build /libraries /tmp/
RUN apt-get -q update && \
    xargs apt-get -qq install -y --no-install-recommends curl </tmp/libraries && \
    apt-get clean && rm -r /var/lib/apt/lists/* /tmp/libraries && \
    useradd --uid 7400 --user-group --home-dir /var/lib/distkv --shell /usr/sbin/nologin distkv && \
    install -d -m 700 -o distkv -g distkv /var/lib/distkv
COPY --from=build /distkv /usr/local
COPY --chmod=644 docs/examples/node.toml /etc/distkv/node.toml
COPY --chmod=755 tools/compose/set_up.sh /usr/local/bin/distkv-set-up

USER 7400:7400
EXPOSE 6379 7400 8009
# A node that has TLS answers the second request.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s \
    CMD curl -sf 127.0.0.1:8009/health || curl -sfk https://127.0.0.1:8009/health
ENTRYPOINT ["distkv"]
CMD ["server", "--config", "/etc/distkv/node.toml"]
