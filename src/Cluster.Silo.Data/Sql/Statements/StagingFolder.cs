using System.Text.Json;
using Cluster.Shared;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Holds the files that a worker has written until the silo has uploaded them. The worker is free meanwhile.</summary>
internal sealed class StagingFolder : IDisposable
{
    /// <summary>With the workers' prefix, no query can read the folder.</summary>
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory(QueryWorker.FolderPrefix);

    /// <summary>See <see cref="QueryOutput.Folder"/>.</summary>
    public string Files => Path.Combine(_root.FullName, "files");

    /// <summary>Creates a sibling folder of <see cref="Files"/> for the parts' outputs.</summary>
    public string CreateSubfolder() => _root.CreateSubdirectory($"{Guid.NewGuid():N}").FullName;

    /// <summary>Lets <paramref name="run"/> write the rows of a query to this folder.</summary>
    /// <exception cref="SqlFailedException">The query has failed.</exception>
    public async Task<WrittenRows> WriteAsync(
        Func<SqlQuestion, Task<SqlAnswer>> run, SqlQuestion query, QueryOutput output, StatementAttempt attempt)
    {
        query = query with { Output = JsonSerializer.Serialize(output with { Folder = Files }) };
        var rows = JsonSerializer.Deserialize<WrittenRows>(attempt.TableOf(await run(query).ConfigureAwait(false)))!;
        attempt.Warnings.AddRange(rows.Warnings);
        return rows;
    }

    public string PathOf(WrittenFile file) => Path.Combine(Files, file.Path);

    public void Dispose() => Disk.DeleteFolder(_root.FullName);
}
