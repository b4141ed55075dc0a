# Builds Hayward on any machine that has Docker with buildx, or Podman, for that machine's processor. See docs/operating/installing.md.
#
#   docker build -t hayward .                           the container image
#   docker build --target archive --output dist .       the archive and the image, as files in the folder dist
#   docker build --target demo -t hayward-demo .        the demo; start it with: docker run --rm -it hayward-demo

# Any image of Debian 12 works, for example one with your own mirror and certificate authority.
ARG BASE=debian:12

FROM ${BASE} AS build
WORKDIR /hayward
# The packages have a layer of their own, so that a change of the source does not download them again. The archive and the image
# get copies of this system's libraries, so it is upgraded first.
COPY tools/check_system.sh tools/install_dependencies.sh tools/
RUN apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -qy upgrade && tools/install_dependencies.sh package
COPY . .
# The virtual machine of a desktop has many cores and little memory, so only one compiler runs for each 2 GB.
ARG JOBS
RUN fitting=$(awk -v cores="$(nproc)" \
      '/^MemTotal/ { fit = int($2 / 1900000); print (fit < 1 ? 1 : fit < cores ? fit : cores) }' /proc/meminfo) \
 && CMAKE_BUILD_PARALLEL_LEVEL=${JOBS:-$fitting} tools/build.sh package

FROM build AS packed
RUN packaging/build_archive.py --program build/hayward --output /dist \
 && packaging/build_image.py --program build/hayward --output /dist/hayward-image.tar \
 && mkdir /image && tar -xOf /dist/hayward-image.tar --wildcards '*.tar' | tar -xf - --numeric-owner -C /image

FROM scratch AS archive
COPY --from=packed /dist/ /

FROM build AS demo
RUN tools/install_dependencies.sh demo && python3 -S -m tests.harness.prepare --newest
ENV HAYWARD_BUILD=/hayward/build
ENTRYPOINT ["tools/demo.sh"]

# The last stage is the default. A test compares its files and settings with those of packaging/build_image.py.
FROM scratch AS image
COPY --from=packed /image/ /
LABEL org.opencontainers.image.title=Hayward org.opencontainers.image.licenses=Apache-2.0
USER 1000:1000
WORKDIR /
ENV PATH=/opt/kafka/bin:/usr/bin
EXPOSE 9093 9404
VOLUME /var/lib/kafka/data /mnt/shared/config /etc/kafka/secrets
STOPSIGNAL SIGTERM
CMD ["/usr/bin/hayward", "container"]
