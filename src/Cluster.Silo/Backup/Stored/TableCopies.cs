using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cluster.Backup;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Storage;
using static Cluster.Silo.Backup.BackupContent;

namespace Cluster.Silo.Backup;

/// <summary>
/// The copies of tables' files, which all backups in a folder share. Each copy ends with the SHA-256 of its content. An instance lists the
/// folder once, and reads each copy at most once for its checks.
/// </summary>
/// <param name="store">The store of the backups.</param>
/// <param name="backup">The key of a backup in the folder.</param>
internal sealed class TableCopies(FileStore store, string backup) : ITableCopies
{
    public const string NotSaved = "It could not be read when the backup was taken.";

    /// <summary>Each upload holds one part in memory.</summary>
    private const int Parallelism = 4;

    /// <summary>An empty file with this suffix marks a copy that is beyond repair, so that no check passes over it.</summary>
    private const string DamageMark = ".damaged";

    private readonly string _folder = backup[..(backup.LastIndexOf('/') + 1)] + BackupMarks.CopiesFolder;
    private readonly ConcurrentDictionary<string, Finding> _findings = new();
    private ConcurrentDictionary<string, StoredFile>? _listed;

    /// <summary>Chooses the copies to read. Of the others, a check sees only that they exist and have the right length.</summary>
    public Predicate<TableCopy> Reads { get; set; } = _ => false;

    /// <summary>Where to find originals for missing and damaged copies. Null if a check must change nothing.</summary>
    public TableCut? Originals { get; init; }

    /// <summary>Checks the copies of a table. With <see cref="Originals"/>, it also makes the missing ones.</summary>
    public async Task<BackupTable> CheckAsync(string name, IEnumerable<TableCopy> files, CancellationToken cancellationToken)
    {
        var all = files.ToList();
        if (all.Count == 0)
            return new(name, 0, NotSaved, null);

        await ListAsync(cancellationToken);
        await ForEachAsync(
            all.Where(file => !_findings.ContainsKey(file.Name)),
            async (file, token) => _findings[file.Name] = await CheckAsync(file, token),
            cancellationToken);
        var found = all.Select(file => (file.IsNeeded, Finding: _findings[file.Name])).ToList();
        var problems = found.Where(file => file.IsNeeded).Select(file => file.Finding.Problem).OfType<string>().ToList();
        var more = problems.Count > 1 ? $" {problems.Count - 1} more of its files are affected." : "";
        var repaired = found.Count(file => file.Finding.WasRepaired);
        return new(
            name,
            all.Sum(file => file.Length),
            problems.Count > 0 ? problems[0] + more : null,
            repaired > 0 ? $"The copies of {repaired} of its files were damaged, and were made again from the table." : null);
    }

    public async Task<string?> RestoreAsync(IEnumerable<TableCopy> files, DeltaLog to, CancellationToken cancellationToken)
    {
        await ListAsync(cancellationToken);
        var problem = files.Any() ? null : NotSaved;
        await ForEachAsync(files, async (file, token) =>
        {
            await using var upload = new StoreUpload(to.Store, to.Root + file.Path, token);
            if (await ReadAsync(file, upload, token) is not { } damage)
                await upload.CommitAsync();
            else if (file.IsNeeded)
                problem = damage;
        }, cancellationToken);
        if (problem is not null)
            await ForEachAsync(files, async (file, token) => await to.Store.DeleteAsync(to.Root + file.Path, token), cancellationToken);

        return problem;
    }

    public async Task DeleteAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        await ListAsync(cancellationToken);
        await ForEachAsync(
            names.SelectMany(name => new[] { name, name + DamageMark }).Where(_listed!.ContainsKey),
            async (name, token) => await store.DeleteAsync(_folder + name, token),
            cancellationToken);
    }

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> work, CancellationToken token) =>
        Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = token }, work);

    private async Task ListAsync(CancellationToken cancellationToken) => _listed ??=
        new((await store.ListAsync(_folder, cancellationToken)).Select(copy => KeyValuePair.Create(copy.Key[_folder.Length..], copy)));

    private StoredFile? Find(TableCopy file) =>
        _listed!.GetValueOrDefault(file.Name) is { } copy && copy.Length == file.Length + SHA256.HashSizeInBytes ? copy : null;

    private async Task<Finding> CheckAsync(TableCopy file, CancellationToken cancellationToken)
    {
        var (mark, existed) = (file.Name + DamageMark, _listed!.ContainsKey(file.Name));
        var isSuspect = Find(file) is null || _listed.ContainsKey(mark);
        var problem = isSuspect || Reads(file) ? await VerifyAsync(file, cancellationToken) : null;
        if (Originals is null)
            return new(problem, WasRepaired: false);

        var isCopied = problem is not null && await TryCopyAsync(file, cancellationToken);
        if (isCopied)
            problem = await VerifyAsync(file, cancellationToken);
        if (problem is null && _listed.ContainsKey(mark))
            await store.DeleteAsync(_folder + mark, cancellationToken);
        if (problem is not null && Find(file) is not null)
            await store.PutAsync(_folder + mark, ReadOnlyMemory<byte>.Empty, cancellationToken);

        return new(problem, WasRepaired: (isCopied, existed, problem) is (true, true, null));
    }

    private async Task<bool> TryCopyAsync(TableCopy file, CancellationToken cancellationToken)
    {
        await using var content = await Originals!.OpenOriginalAsync(file, cancellationToken);
        if (content is null)
            return false;

        await using var upload = new StoreUpload(store, _folder + file.Name, cancellationToken);
        await upload.WriteAsync(await BackupFile.CopyAsync(content, upload, file.Length, cancellationToken), cancellationToken);
        _listed![file.Name] = await upload.CommitAsync();
        return true;
    }

    /// <summary>Reads a copy again if it was replaced meanwhile, because backups that run together both make a missing copy.</summary>
    private async Task<string?> VerifyAsync(TableCopy file, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(file, Stream.Null, cancellationToken);
        }
        catch (StoreException e) when (e.IsChanged)
        {
            _listed![file.Name] = await store.FindAsync(_folder + file.Name, cancellationToken) ?? _listed[file.Name];
            return await ReadAsync(file, Stream.Null, cancellationToken);
        }
    }

    /// <summary>Returns what is wrong with a copy, or null.</summary>
    private async Task<string?> ReadAsync(TableCopy file, Stream to, CancellationToken cancellationToken)
    {
        var subject = $"{store.PathOf(_folder + file.Name)}, the backup's copy of {file.Location}/{file.Path},";
        if (Find(file) is not { } copy)
            return $"{subject} is missing or cut short.";

        await using var content = await store.OpenAsync(copy, 0, copy.Length, readsBackups: true, cancellationToken);
        var computed = await BackupFile.CopyAsync(content, to, file.Length, cancellationToken);
        var stored = new byte[computed.Length];
        await content.ReadExactlyAsync(stored, cancellationToken);
        return computed.SequenceEqual(stored) ? null : $"{subject} does not match its checksum.";
    }

    private sealed record Finding(string? Problem, bool WasRepaired);
}
