# The node image: one program with its libraries, and an empty folder from which Docker initializes the volume. The
# image has no shell.
#
# `docker/build` prepares the build context: `root/`, with the program, its libraries and its licence notices at their
# paths in the image, and the empty folder `volume/`.
FROM scratch
COPY root/ /
COPY --chown=65532:65532 volume/ /dgt/
# A volume of its own for the keys takes its owner from this folder.
COPY --chown=65532:65532 volume/ /dgt/keys/
USER 65532:65532
WORKDIR /dgt
# The image cannot know who reaches its port, so it sets neither DGT_API_PUBLISHED nor DGT_API_LOGIN.
ENV HOME=/dgt DGT_HOME=/dgt DGT_API_ADDRESS=0.0.0.0:8108
VOLUME /dgt
EXPOSE 8108
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=6s --start-period=2m --retries=3 CMD ["/usr/local/bin/dgt", "healthcheck", "--home", "/dgt"]
ENTRYPOINT ["/usr/local/bin/dgt"]
CMD ["start"]
# These values change with every build. They come last so that the earlier layers stay cached.
ARG VERSION=unknown
ARG REVISION=unknown
ARG CREATED=unknown
LABEL org.opencontainers.image.title="dgt" \
      org.opencontainers.image.description="A permissioned blockchain ledger node" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}"
