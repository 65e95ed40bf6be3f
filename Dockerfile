# Builds the image from a clone: docker build -t mooring .
# conf/packages/image/build decides what is in it. .ci/platforms runs the RUN lines, and
# compares the settings at the end with those of that script.
FROM maven:3.10-eclipse-temurin-25-noble AS build
WORKDIR /src
COPY . .
RUN mvn -B -q -Pprogram -pl cli -am package
RUN sh conf/packages/image/build "$JAVA_HOME" "$PWD/cli/target/mooring.jar" local 2026-01-01T00:00:00Z "$PWD/target/image.tar"
RUN cd target && tar -xf image.tar && mkdir root && tar -C root -xpf runtime.tar && tar -C root -xpf server.tar

FROM scratch
COPY --from=build /src/target/root /
USER 10001:10001
ENV PATH=/bin:/opt/java/bin LANG=C.UTF-8 ETCD_CONFIG_FILE=/etc/mooring/mooring.yml
WORKDIR /opt/mooring
EXPOSE 2379/tcp 2380/tcp 2381/tcp
VOLUME /var/lib/mooring
HEALTHCHECK --interval=10s --timeout=10s --start-period=30s --retries=3 \
  CMD mooring health http://127.0.0.1:2381/health || mooring health http://127.0.0.1:2379/health
ENTRYPOINT ["/bin/mooring"]
