# One image for all roles. Environment variables select the role (hocon/docker.hocon).
# Build from the root of the repository: docker build -f docker/Dockerfile -t clusteractors .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY Directory.Build.props Directory.Packages.props .editorconfig ./
COPY src ./src
RUN dotnet publish src/ClusterActors.Node -c Release -o /app

FROM mcr.microsoft.com/dotnet/aspnet:10.0
WORKDIR /app
COPY --from=build /app ./
COPY hocon ./hocon
# The node's dataDirectory. Mount a volume here to keep the data when the container is replaced.
RUN mkdir /data && chown $APP_UID /data
ENV DATA_DIRECTORY=/data
VOLUME /data
# Client port, cluster port, HTTP port
EXPOSE 9090 9292 9280
USER $APP_UID
# SIGTERM starts a graceful shutdown of at most 40 s. Allow 45 s (docker stop -t 45).
STOPSIGNAL SIGTERM
ENTRYPOINT ["dotnet", "ClusterActors.Node.dll"]
CMD ["run", "--config", "hocon/docker.hocon"]
