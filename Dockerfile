# Builds one image for each program of a cluster:
#   docker build --target silo -t cluster-silo .
#   docker build --target dashboard -t cluster-dashboard .
#   docker build --target command -t cluster-command .
# docs/operations/deployment.md describes how to run them.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
# Users' code needs ICU and tzdata for cultures and time zones. This image has both; the Alpine and chiseled images do not.
ARG RUNTIME_IMAGE=mcr.microsoft.com/dotnet/aspnet:11.0

FROM ${SDK_IMAGE} AS build
WORKDIR /source
COPY .editorconfig global.json NuGet.config Directory.*.props Directory.Build.targets ./
COPY ServiceDefaults ServiceDefaults
COPY samples/data samples/data
COPY deploy/precompile deploy/precompile
COPY src src
# Skip the analyzers and the package audit, because CI runs them.
RUN --mount=type=cache,id=nuget,target=/root/.nuget/packages \
    for project in Node Dashboard Cli; do \
        dotnet publish src/Cluster.$project -c Release -o /publish/$project --use-current-runtime --self-contained false \
            -p:UseAppHost=false -p:NuGetAudit=false -p:RunAnalyzers=false || exit 1; \
    done; \
    for folder in Node Node/query Dashboard Cli; do \
        dotnet msbuild deploy/precompile -restore -t:Precompile -v:quiet -p:Folder=/publish/$folder || exit 1; \
    done

FROM ${RUNTIME_IMAGE} AS runtime
WORKDIR /app
COPY LICENSE THIRD-PARTY-NOTICES.md ./
# The app user may write only to /data and /files. A volume inherits the owner of its mount point.
RUN install -d -o $APP_UID -g $APP_UID -m 0750 /data /tls /tls/silo /tls/dashboard /files /files/out
ENV CLUSTER_DATA=/data
# The base image has no Kerberos library, and Npgsql's search for it prints an error. A connection string can override this.
ENV PGGSSENCMODE=disable
VOLUME /data
USER $APP_UID

FROM runtime AS command
COPY --from=build /publish/Cli .
WORKDIR /data
ENTRYPOINT ["dotnet", "/app/Cluster.Cli.dll"]

FROM runtime AS server
EXPOSE 8080
# The image has no curl: bash sends the request.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s --retries=3 \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /alive HTTP/1.0\\r\\n\\r\\n' >&3 && read -t 2 -u 3 line && [[ $line == *' 200 '* ]]"]

FROM server AS dashboard
COPY --from=build /publish/Dashboard .
ENTRYPOINT ["dotnet", "Cluster.Dashboard.dll"]

FROM server AS silo
# Jobs spill to the volume, because /tmp may be backed by memory.
ENV Cluster__Data__WorkFolder=/data/work
ENV Cluster__Silo__LinkPort=30001
EXPOSE 11111 30000 30001
COPY --from=build /publish/Node .
ENTRYPOINT ["dotnet", "Cluster.Node.dll"]
