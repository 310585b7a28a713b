# An image with the agent, a shell and the usual programs for jobs. "make image" builds it;
# example/docker/alone/agent.yaml says how to start it. scripts/oci-image builds the image of a
# release, with the same settings.
#
# PROGRAM says where the agent comes from: "bin" copies what "make build notices" has written,
# and "source" compiles it, as the compose files do.
#
# The agent reaps orphans itself; no other init is needed. It runs as root, so that
# jobs can have a user. If no job has one, build it with
#
#     make image IMAGEFLAGS="--build-arg USER=nobody"
#
ARG PROGRAM=bin

FROM golang:1.27 AS source
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o /yacron2 . \
	&& CGO_ENABLED=0 go run -trimpath ./tools/release -notices /THIRD_PARTY_LICENSES.txt

# Without buildx, Docker also builds unused stages, so this stage must work while bin/ is missing.
# The wildcards make the files optional, and LICENSE is there because COPY needs at least one file.
FROM scratch AS bin
COPY LICENSE bin/yacron2* bin/THIRD_PARTY_LICENSES.txt* /

FROM ${PROGRAM} AS program

FROM debian:stable-slim

RUN apt-get update \
	&& apt-get install -y --no-install-recommends ca-certificates curl tzdata \
	&& rm -rf /var/lib/apt/lists/* \
	&& mkdir -p /etc/yacron2.d /var/lib/yacron2 \
	&& chown nobody: /var/lib/yacron2

COPY --from=program /yacron2 /usr/local/bin/yacron2
COPY --from=program /THIRD_PARTY_LICENSES.txt /usr/share/doc/yacron2/
COPY LICENSE /usr/share/doc/yacron2/

ARG USER=root
USER ${USER}

# The health check finds the agent's private socket, or port 8080. For a different address or a
# token, set YACRON2_HTTP_ADDR, and YACRON2_HTTP_TOKEN or YACRON2_HTTP_TOKEN_FILE.
HEALTHCHECK --interval=30s --timeout=5s --start-period=10s CMD ["yacron2", "job", "list"]

STOPSIGNAL SIGTERM
ENTRYPOINT ["yacron2"]
CMD ["agent", "-config-dir", "/etc/yacron2.d"]
