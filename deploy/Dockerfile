# For machines that have a registry; image.sh does without. Both architectures:
#
#   docker buildx build --platform linux/amd64,linux/arm64 --build-arg VERSION=TAG -f deploy/Dockerfile -t REGISTRY/godwit:TAG --push .
#
# The builder runs on the machine's own architecture and compiles for the other.
ARG GO_VERSION=1.27
FROM --platform=$BUILDPLATFORM golang:${GO_VERSION} AS build
ARG TARGETOS=linux TARGETARCH VERSION=
WORKDIR /src
COPY go.mod go.sum ./
RUN --mount=type=cache,target=/go/pkg/mod go mod download
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH \
    go build -trimpath -ldflags "-s -w -X main.version=$VERSION" -o /root-fs/usr/local/bin/godwit ./cmd/godwit
RUN mkdir -p /root-fs/etc/ssl/certs /root-fs/tmp /owned/data /owned/shared/state /owned/shared/files /owned/keys \
 && chmod 1777 /root-fs/tmp /owned/data \
 && cp /etc/ssl/certs/ca-certificates.crt /root-fs/etc/ssl/certs/ \
 && printf 'root:x:0:0:root:/:/sbin/nologin\ngodwit:x:65532:65532:godwit:/data:/sbin/nologin\n' >/root-fs/etc/passwd \
 && printf 'root:x:0:\ngodwit:x:65532:\n' >/root-fs/etc/group

FROM scratch
COPY --from=build /root-fs /
COPY --from=build --chown=65532:65532 /owned /

LABEL org.opencontainers.image.title="godwit" \
      org.opencontainers.image.description="Moves big files and survives whatever happens meanwhile" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV GODWIT_DATA_DIR=/data HOME=/data
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 7480/tcp 7481/tcp 7482/tcp 7482/udp
HEALTHCHECK --interval=10s --timeout=6s --start-period=30s --retries=3 CMD ["godwit", "health"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["godwit"]
