# Jackdaw's image: one broker. Build it from the top of the tree: docker build -f deploy/Dockerfile -t jackdaw .
# Four stages, so that a change of the sources installs nothing again and the image holds neither compiler nor sources. The last
# one is Debian with Node's program alone: a broker has no use for npm.
# It runs with a read-only root file system (docker run --read-only): a broker writes to its volume only.

# The major version of Node, of all stages; .ci/docker-engine.sh reads it here.
ARG NODE_MAJOR=24

# The package manifests alone: the layers below change only when a dependency does.
FROM node:${NODE_MAJOR}-bookworm-slim AS manifests
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
COPY packages packages
RUN find packages -type f ! -name package.json -delete && find packages -type d -empty -delete

FROM node:${NODE_MAJOR}-bookworm-slim AS build
WORKDIR /app
COPY --from=manifests /app ./
RUN npm ci --ignore-scripts
COPY tsconfig.base.json tsconfig.node.json LICENSE ./
COPY packages packages
COPY protos protos
COPY deploy/healthcheck.mjs deploy/
COPY scripts/bundle.mjs scripts/code-cache.mjs scripts/licenses.mjs scripts/link-packages.mjs scripts/pages.mjs scripts/
# What the package of jackdaw holds is what runs: one file, its bytecode (docs/decisions/0010-one-file-to-start.md), LevelDB. The
# bytecode is made by running a broker for a moment, by the same Node that is in the image.
RUN npx tsc -b packages/cli packages/testing \
  && node scripts/pages.mjs \
  && node scripts/bundle.mjs \
  && mkdir /package \
  && tar -xzf "$(npm pack --silent --ignore-scripts)" -C /package --strip-components 1 \
  && cd /package/packages/cli/dist/prebuilds \
  && find . -mindepth 1 -maxdepth 1 ! -name "linux-$(node -p process.arch)" -exec rm -r {} + \
  && cp "$(command -v node)" /node
# The health check runs every few seconds: it has its own small file, with no more than it needs to read a configuration.
RUN npx esbuild deploy/healthcheck.mjs --bundle --minify --legal-comments=none --platform=node --format=esm \
  --banner:js="import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" \
  --outfile=/package/healthcheck.mjs

# The two dependencies that are not in the one file.
FROM node:${NODE_MAJOR}-bookworm-slim AS dependencies
WORKDIR /app
COPY --from=manifests /app ./
RUN npm sbom --sbom-format cyclonedx --omit dev --package-lock-only > sbom.json \
  && npm ci --ignore-scripts --omit=dev --workspaces=false \
  && find node_modules -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.md' \) -delete

FROM debian:bookworm-slim
# docker build --build-arg VERSION=… --build-arg REVISION=$(git rev-parse HEAD)
ARG VERSION=0.4.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Jackdaw" \
  org.opencontainers.image.description="A Kafka-protocol broker cluster in TypeScript" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="$VERSION" \
  org.opencontainers.image.revision="$REVISION"
# One arena of glibc's for all threads: 6 MB less for each broker at the same speed.
ENV NODE_ENV=production \
  MALLOC_ARENA_MAX=1 \
  JACKDAW_LOG_DIRS=/var/lib/jackdaw \
  JACKDAW_ADMIN_HOST=0.0.0.0
WORKDIR /app
COPY --from=build /node /usr/local/bin/node
COPY --from=dependencies /app/node_modules node_modules
COPY --from=dependencies /app/sbom.json ./
COPY --from=build /package ./
RUN groupadd --gid 1000 node \
  && useradd --uid 1000 --gid node --create-home node \
  && chmod 755 packages/cli/bin/jackdaw.js \
  && ln -s /app/packages/cli/bin/jackdaw.js /usr/local/bin/jackdaw \
  && install -d -o node -g node /var/lib/jackdaw
USER node
VOLUME /var/lib/jackdaw
# Kafka clients; admin (metrics, health).
EXPOSE 9092 9644
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s --retries=3 CMD ["node", "/app/healthcheck.mjs"]
ENTRYPOINT ["jackdaw", "server", "start"]
