namespace Cluster.Storage;

/// <summary>The idempotent script that creates the tables of the embedded database. It is safe to run at any time.</summary>
internal static class SqliteSchema
{
    public static string Script { get; } = Read("Cluster.Storage.cluster.sqlite.sql");

    private static string Read(string name)
    {
        using var stream = typeof(SqliteSchema).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"The resource {name} is missing from {typeof(SqliteSchema).Assembly.GetName().Name}.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
