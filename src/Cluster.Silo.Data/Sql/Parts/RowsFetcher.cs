using System.Globalization;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Parts;

/// <summary>Fetches stored rows from the silos that hold them, for a local query worker.</summary>
internal sealed class RowsFetcher(SiloCalls<ISqlPartHost> hosts)
{
    private const int MaxConcurrentFetches = 4;

    private int _files;
    private long _bytes;

    /// <summary>The total bytes requested.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The number of file fetches started.</summary>
    public int Files => Volatile.Read(ref _files);

    /// <summary>Writes rows into files. The query worker deletes these.</summary>
    /// <param name="rows">Where the rows are.</param>
    /// <param name="bucket">
    /// The bucket to fetch; see <see cref="WorkerRequest.OnlyBucket"/>. A file without buckets is fetched whole.
    /// </param>
    /// <param name="workerFolder">The worker's folder.</param>
    /// <param name="cancellationToken">Cancels the fetch.</param>
    /// <exception cref="RowsLostException">A silo that held some of the rows is lost.</exception>
    public async Task<IReadOnlyList<RowsFile>> FetchAsync(
        IReadOnlyList<SqlPartRows> rows, int bucket, string workerFolder, CancellationToken cancellationToken)
    {
        if (rows.Count == 0)
            return [];

        var folder = Directory.CreateDirectory(Path.Combine(workerFolder, WorkerRequest.StoredFolder)).FullName;
        var files = rows
            .SelectMany(part => part.Bytes.Count == 1 || bucket < 0
                ? Enumerable.Range(0, part.Bytes.Count).Select(file => (Part: part, File: file))
                : [(part, bucket)])
            .Select((wanted, i) =>
                (wanted.Part, wanted.File, Path: Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"input-{i}"))))
            .ToList();
        Interlocked.Add(ref _bytes, files.Sum(file => file.Part.Bytes[file.File]));

        // Shuffle, so that the silos do not all fetch from the same few sources concurrently.
        await Parallel.ForEachAsync(
            files.Shuffle(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentFetches, CancellationToken = cancellationToken },
            async (file, stop) => await FetchAsync(file.Part, file.File, file.Path, stop).ConfigureAwait(false)).ConfigureAwait(false);
        return [.. files.Select(file => new RowsFile(file.Part.Table, file.Path))];
    }

    private async Task FetchAsync(SqlPartRows part, int file, string path, CancellationToken cancellationToken)
    {
        if (part.Rows is { } all)
        {
            await File.WriteAllBytesAsync(path, all, cancellationToken).ConfigureAwait(false);
            return;
        }

        Interlocked.Increment(ref _files);
        var output = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0, useAsync: true);
        await using (output.ConfigureAwait(false))
        {
            while (output.Position < part.Bytes[file])
            {
                var reply = await hosts
                    .AskAsync(part.Silo, host => host.ReadAsync(part.Part, file, output.Position), PartRun.Retries, cancellationToken)
                    .ConfigureAwait(false);
                if (reply?.Value is not { Length: > 0 } piece)
                    throw new RowsLostException(part.Silo);

                await output.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}

/// <summary>Thrown when a silo that held a query's intermediate rows is lost. Its parts must run again.</summary>
internal sealed class RowsLostException(SiloAddress silo) : Exception($"The rows that {silo} kept are lost.")
{
    public SiloAddress Silo { get; } = silo;
}
