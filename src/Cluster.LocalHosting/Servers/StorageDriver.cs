using Cluster.LocalHosting.Supervision;

namespace Cluster.LocalHosting.Servers;

/// <summary>A store that the silos reach through a connection string.</summary>
/// <param name="type">As in <see cref="Control.ResourceStatus.Type"/>.</param>
/// <param name="source">A one-line description of the implementation.</param>
/// <param name="connectionString">The connection string for the silos.</param>
/// <param name="providerType">The Orleans provider type: <c>Redis</c>, <c>PostgresDatabase</c> or <c>Sqlite</c>.</param>
internal abstract class StorageDriver(string type, string source, string connectionString, string providerType) : ResourceDriver
{
    public override string Type => type;

    public override string Source => source;

    public string ConnectionString => connectionString;

    public string ProviderType => providerType;
}

/// <summary>Replaces a server with a SQLite file, which the silos open directly.</summary>
internal sealed class EmbeddedDriver(string type, string file, string reason)
    : StorageDriver(type, $"embedded SQLite ({reason})", $"Data Source={file}", "Sqlite")
{
    public override Task<HealthReport> CheckAsync(CancellationToken cancellationToken) => Task.FromResult(
        Directory.Exists(Path.GetDirectoryName(file))
            ? HealthReport.Healthy
            : HealthReport.Unhealthy($"the folder {Path.GetDirectoryName(file)} is gone; stop the AppHost and start it again"));
}
