# The stage `build` has a compiler and all packages, the last one only the runtime files, without a shell or a package
# manager. `build` runs on this machine and cross-compiles for the target platform (linux/amd64, linux/arm64):
#   docker buildx build --pull --platform linux/amd64,linux/arm64 .
# The tag has the newest Node.js 26, and `--pull` replaces an older copy on this machine. A release records the digest.
ARG BASE=docker.io/library/node:26-bookworm-slim

# Docker's legacy builder sets neither BUILDPLATFORM nor TARGETARCH; `linux` alone means this machine. It cannot build for
# another processor: then this COPY fails at once, and the error has the name of the stage. Other builders skip both stages.
FROM --platform=${BUILDPLATFORM:-linux} ${BASE} AS another-processor-needs-docker-buildx-or-buildkit
RUN touch /native
FROM scratch AS platform-check
COPY --from=another-processor-needs-docker-buildx-or-buildkit /native /

# Only for its Node.js. No command runs in this stage, so that it needs no emulator.
FROM ${BASE} AS runtime

FROM --platform=${BUILDPLATFORM:-linux} ${BASE} AS build
# The last security release of Node.js.
ARG MIN_NODE=26.15.0
RUN version=$(node --print process.versions.node) && dpkg --compare-versions "$version" ge "$MIN_NODE" \
 || { echo "The base image has Node.js $version, but Bellwether needs $MIN_NODE or newer. Build with --pull, or update the image that BASE names." >&2; exit 1; }
ENV DEBIAN_FRONTEND=noninteractive
RUN apt-get update \
 && apt-get install -y --no-install-recommends python3 make g++ ca-certificates \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /build
# npm must also trust the additional CA certificates of the build environment, if there are any.
ENV npm_config_update_notifier=false NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt
COPY package.json package-lock.json .npmrc ./
# Node's headers in the base image save node-gyp the download.
RUN if [ -d /usr/local/include/node ]; then export npm_config_nodedir=/usr/local; fi \
 && npm ci --ignore-scripts --loglevel=error && npm rebuild raw-socket --loglevel=error \
 && rm -rf /root/.npm
# From here on, each platform has its own layers.
ARG TARGETARCH
RUN arch=${TARGETARCH:-$(dpkg --print-architecture)} && echo "$arch" > /target-arch \
 && case "$arch" in \
      arm64) compiler=g++-aarch64-linux-gnu;; \
      amd64) compiler=g++-x86-64-linux-gnu;; \
      *) echo "Bellwether does not run on $arch. Use a 64-bit system: linux/amd64 or linux/arm64." >&2; exit 1;; \
    esac \
 && if [ "$arch" = "$(dpkg --print-architecture)" ]; then compiler=; else dpkg --add-architecture "$arch"; fi \
 && apt-get update \
 && apt-get install -y --no-install-recommends \
      $compiler "nftables:$arch" "conntrack:$arch" "iptables:$arch" "libstdc++6:$arch" "libatomic1:$arch" \
 && rm -rf /var/lib/apt/lists/*
COPY tools ./tools
COPY src ./src
COPY LICENSE ./
RUN node tools/bundle.ts /image/app --arch "$(cat /target-arch)" && cp LICENSE /image/app/
# Lets nft work beside newer versions on the node. The other programs load it, too, which changes nothing for them.
RUN case "$(cat /target-arch)" in arm64) cc=aarch64-linux-gnu-gcc;; amd64) cc=x86_64-linux-gnu-gcc;; esac \
 && mkdir -p /image/etc /image/usr/local/lib \
 && $cc -std=gnu2x -O2 -Wall -Wextra -Werror -shared -fPIC -s -o /image/usr/local/lib/nft-preload.so tools/nft-preload.c \
 && echo /usr/local/lib/nft-preload.so > /image/etc/ld.so.preload
COPY --from=runtime /usr/local/bin/node /image/usr/local/bin/node
# The copies of a tag for two platforms can differ in age. The check above and the SBOM saw only that of this stage.
RUN grep -qaF "/release/$(node --version)/" /image/usr/local/bin/node \
 || { echo "The base image for $(cat /target-arch) has another Node.js than $(node --version). Build with --pull, or update the image that BASE names." >&2; exit 1; }
# The tools of the connection filter (3 MB), the shared libraries of all programs, and their licenses. Creates the
# configuration files that glibc reads. Copied files have the modes of the checkout, which depend on its umask.
RUN node tools/debian-files.ts /image /usr/sbin/nft /usr/sbin/conntrack /usr/sbin/xtables-nft-multi \
      /usr/lib/*/xtables/libxt_TEE.so /usr/lib/*/xtables/libxt_mark.so /usr/lib/*/xtables/libxt_standard.so \
      /usr/lib/*/xtables/libxt_pkttype.so \
 && echo 'root:x:0:0:root:/:/none' > /image/etc/passwd \
 && echo 'nobody:x:65534:65534:nobody:/:/none' >> /image/etc/passwd \
 && echo 'hosts: files dns' > /image/etc/nsswitch.conf \
 && chmod -R a+rX,go-w /image/app

FROM scratch
COPY --from=build /image /
# By default glibc creates more heaps, one per thread. They are almost empty and cost a speaker 4 MiB. It also raises its
# thresholds for returning freed memory to the system, which costs 8 MiB.
ENV NODE_ENV=production PATH=/usr/local/bin:/usr/sbin MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072
USER 65534:65534
CMD ["node", "/app/controller.js"]
