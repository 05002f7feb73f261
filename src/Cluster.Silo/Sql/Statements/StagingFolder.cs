using System.Text.Json;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Holds the files that a worker has written until the silo has uploaded them. The worker is free meanwhile.</summary>
internal sealed class StagingFolder(StatementAttempt attempt) : IDisposable
{
    /// <summary>With the workers' prefix, no query can read the folder.</summary>
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory(QueryWorker.FolderPrefix);

    private string Files => Path.Combine(_root.FullName, "files");

    /// <summary>Lets <paramref name="run"/> write the rows of a query to this folder.</summary>
    /// <exception cref="SqlFailedException">The query has failed.</exception>
    public async Task<WrittenRows> WriteAsync(
        Func<SqlQuestion, CancellationToken, Task<SqlAnswer>> run, SqlQuestion query, QueryOutput output, CancellationToken stop)
    {
        query = query with { Output = JsonSerializer.Serialize(output with { Folder = Files }) };
        var rows = JsonSerializer.Deserialize<WrittenRows>(attempt.TableOf(await run(query, stop).ConfigureAwait(false)))!;
        attempt.Warnings.AddRange(rows.Warnings);
        return rows;
    }

    public string PathOf(WrittenFile file) => Path.Combine(Files, file.Path);

    public void Dispose() => _root.Delete(recursive: true);
}
