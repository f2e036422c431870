# The broker image. Build it from the repository root: docker build -f deploy/Dockerfile -t jackdaw .
# The four stages keep source changes from invalidating the dependency layers, and keep the compiler and sources out of the image.
# The final stage is Debian plus the node binary, without npm.
# The image supports a read-only root file system (docker run --read-only), because a broker writes only to its volume.

# The Node.js major version for all stages. .ci/docker-engine.sh reads it from this line.
ARG NODE_MAJOR=26

# Copy only the package manifests, so that the following layers are rebuilt only when a dependency changes.
FROM node:${NODE_MAJOR}-bookworm-slim AS manifests
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
COPY packages packages
RUN find packages -type f ! -name package.json -delete && find packages -type d -empty -delete

FROM node:${NODE_MAJOR}-bookworm-slim AS build
RUN test -f /usr/local/LICENSE \
  || { echo "The base image lacks Node's license. If it is a substitute, rebuild it: .ci/docker-engine.sh up" >&2; exit 1; }
WORKDIR /app
COPY --from=manifests /app ./
RUN npm ci --ignore-scripts
COPY tsconfig.base.json tsconfig.node.json LICENSE ./
COPY packages packages
COPY protos protos
COPY deploy/healthcheck.mjs deploy/
COPY scripts scripts
# The image runs the same files as the npm package: the bundle, its bytecode cache (docs/decisions/0010-one-file-to-start.md) and
# LevelDB. The cache is created by briefly running a broker with the image's Node.js version.
RUN node scripts/bundle.mjs \
  && mkdir /package \
  && tar -xzf "$(npm pack --silent --ignore-scripts)" -C /package --strip-components 1 \
  && node scripts/sbom.mjs > /package/sbom.json \
  && node scripts/bundle-healthcheck.mjs > /package/healthcheck.mjs \
  && cd /package/packages/cli/dist/prebuilds \
  && find . -mindepth 1 -maxdepth 1 ! -name "linux-$(node -p process.arch)" -exec rm -r {} + \
  && cp "$(command -v node)" /node

# The two dependencies that are not bundled.
FROM node:${NODE_MAJOR}-bookworm-slim AS dependencies
WORKDIR /app
COPY --from=manifests /app ./
RUN npm ci --ignore-scripts --omit=dev --workspaces=false \
  && find node_modules -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.md' \) -delete

FROM debian:bookworm-slim
# docker build --build-arg VERSION=… --build-arg REVISION=$(git rev-parse HEAD)
ARG VERSION=0.9.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Jackdaw" \
  org.opencontainers.image.description="A Kafka-protocol broker cluster in TypeScript" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="$VERSION" \
  org.opencontainers.image.revision="$REVISION"
# Node.js needs libatomic. Health checks for Kafka often use nc, curl, ps or netstat.
RUN apt-get update -qq \
  && apt-get install -y -qq --no-install-recommends libatomic1 netcat-openbsd curl procps net-tools >/dev/null \
  && rm -rf /var/lib/apt/lists/*
# A single glibc malloc arena saves 6 MB per broker and is no slower. With JACKDAW_IMAGE, this JACKDAW_LOG_DIRS is only a default
# (packages/broker/src/runtime/config/image-settings.ts).
ENV NODE_ENV=production \
  MALLOC_ARENA_MAX=1 \
  KAFKA_HOME=/opt/kafka \
  JACKDAW_IMAGE=true \
  JACKDAW_LOG_DIRS=/var/lib/jackdaw \
  JACKDAW_ADMIN_HOST=0.0.0.0
WORKDIR /app
COPY --from=build /node /usr/local/bin/node
COPY --from=build /usr/local/LICENSE /usr/local/share/doc/node/LICENSE
COPY --from=dependencies /app/node_modules node_modules
COPY --from=build /package ./
COPY deploy/image /usr/local/lib/jackdaw
RUN groupadd --gid 1000 node \
  && useradd --uid 1000 --gid node --create-home node \
  && chmod 755 packages/cli/bin/jackdaw.js \
  && ln -s /app/packages/cli/bin/jackdaw.js /usr/local/bin/jackdaw \
  && chmod 755 /usr/local/lib/jackdaw/* \
  && /usr/local/lib/jackdaw/kafka-paths.sh
# The user node, by its id, because Kubernetes cannot verify runAsNonRoot for a name.
USER 1000
VOLUME /var/lib/jackdaw
# The Kafka port and the admin port (metrics and health checks).
EXPOSE 9092 9644
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s --retries=3 CMD ["node", "/app/healthcheck.mjs"]
ENTRYPOINT ["/usr/local/lib/jackdaw/entrypoint.sh"]
