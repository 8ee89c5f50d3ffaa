# One image for all roles. Environment variables select the role (see README.md here).
# Build from the root of the repository: docker build -f docker/Dockerfile -t clusteractors .

# Only the project files, so that the restore below stays cached when the code changes.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS projects
WORKDIR /source
COPY CompilerServer.targets Directory.Build.props Directory.Build.targets Directory.Packages.props ./
COPY src ./src
RUN find . -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.targets' -delete && find . -type d -empty -delete

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY --from=projects /source ./
RUN dotnet restore src/ClusterActors.Node -p:_IsPublishing=true
COPY .editorconfig ./
# The program embeds these two files.
COPY hocon/node.hocon ./hocon/
COPY deploy/systemd/clusteractors.service ./deploy/systemd/
COPY src ./src
RUN dotnet publish src/ClusterActors.Node -c Release -o /app

FROM mcr.microsoft.com/dotnet/aspnet:11.0
WORKDIR /app
COPY --from=build /app ./
COPY hocon ./hocon
# /data is the node's dataDirectory. Mount a volume there to keep the data when the container is replaced.
RUN mkdir /data && chown $APP_UID /data && ln -s /app/ClusterActors.Node /usr/local/bin/clusteractors
ENV DATA_DIRECTORY=/data
VOLUME /data
# Client port, cluster port, HTTP port
EXPOSE 9090 9292 9280
USER $APP_UID
# The check is for liveness, because an orchestrator must not replace a worker that is only draining.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s \
  CMD ["clusteractors", "health", "--live", "--config", "/app/hocon/docker.hocon", "--env"]
# SIGTERM starts a graceful shutdown of at most 40 s. Allow 45 s (docker stop -t 45).
STOPSIGNAL SIGTERM
ENTRYPOINT ["dotnet", "ClusterActors.Node.dll"]
CMD ["run", "--config", "hocon/docker.hocon", "--env"]
