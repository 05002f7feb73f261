using System.Collections.Immutable;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>The result of replaying a log up to a version. Versions share their memory, so a commit costs only its own size.</summary>
internal sealed record LogState
{
    /// <summary>The application ID prefix of a transaction action that records which version an operation committed.</summary>
    public const string OperationPrefix = "cluster-operation-";

    public const string VectorsSetting = "delta.enableDeletionVectors";

    /// <summary>Lists the files of a version that a stream builds over several commits.</summary>
    public const string StagedSetting = "cluster.mirror.staged";

    private const int RememberedOperations = 10_000;

    public long Version { get; private init; } = -1;

    /// <summary>The commit or checkpoint that was read last.</summary>
    public StoredFile? Source { get; private init; }

    public ProtocolAction? Protocol { get; private init; }

    public MetadataAction? Metadata { get; private init; }

    /// <summary>The table's files by their unescaped paths, with the order in which they were added.</summary>
    public ImmutableDictionary<string, (long Order, AddAction Add)> Files { get; private init; } = [];

    /// <summary>The last removal of each data file and each file of vectors. Other data files can still have their vectors there.</summary>
    public ImmutableDictionary<string, RemoveAction> Tombstones { get; private init; } = [];

    public ImmutableDictionary<string, TransactionAction> Transactions { get; private init; } = [];

    /// <summary>The last version that has removed an erased file, or the greatest number once one was added.</summary>
    public long LastErasure { get; private init; } = -1;

    public bool IsAppendOnly => bool.TryParse(Setting("delta.appendOnly"), out var isSet) && isSet;

    /// <summary>Whether a writer may add deletion vectors.</summary>
    public bool WritesVectors => bool.TryParse(Setting(VectorsSetting), out var isSet) && isSet
        && Protocol?.WriterFeatures?.Contains(TableSubset.Vectors) == true;

    public bool HasStagedFiles => Setting(StagedSetting) is { Length: > 0 };

    /// <summary>How columns are found in data files, if not by their names in the table.</summary>
    public string? ColumnMapping =>
        Setting("delta.columnMapping.mode")?.ToLowerInvariant() is not (null or "none") and var mode && MayMapColumns ? mode : null;

    /// <summary>Whether an append conflicts with a concurrent change that would have read its rows.</summary>
    public bool IsSerializable => "Serializable".Equals(Setting("delta.isolationLevel"), StringComparison.OrdinalIgnoreCase);

    /// <summary>The protocol decides. But if a writer has mapped columns without the feature, plain names would find nothing.</summary>
    private bool MayMapColumns => Protocol?.MinReaderVersion == 2 || Protocol?.ReaderFeatures?.Contains("columnMapping") == true
        || Metadata!.SchemaString?.Contains("delta.columnMapping.physicalName", StringComparison.Ordinal) == true;

    private long Added { get; init; }

    public string? Setting(string name) => Metadata?.Configuration?.GetValueOrDefault(name);

    /// <summary>Returns the names of the files that hold this version's deletion vectors.</summary>
    public HashSet<string> FindVectorNames() => [.. Files.Values.Select(file => file.Add.DeletionVector?.FindName()).OfType<string>()];

    public LogState Apply(long version, StoredFile source, IReadOnlyList<LogAction> actions)
    {
        var files = Files.ToBuilder();
        var tombstones = Tombstones.ToBuilder();
        var added = Added;

        // The actions of a commit have no order. A file that is both removed and added stays.
        foreach (var remove in actions.Select(action => action.Remove).OfType<RemoveAction>())
        {
            var path = Uri.UnescapeDataString(remove.Path);
            if (remove.DeletionVector?.FindPath() is { } vector)
                KeepLater(vector, remove);

            // A checkpoint can have a tombstone for the same file with an earlier deletion vector.
            if (files.TryGetValue(path, out var live) && live.Add.DeletionVector != remove.DeletionVector && version == Version)
                continue;

            var isShortLived = files.Remove(path, out var file) && !remove.DataChange
                && remove.DeletionTimestamp - file.Add.ModificationTime < Retention.ShortLife.TotalMilliseconds
                && TablePartitions.StemOf(path) == TablePartitions.StreamStem;
            if (!isShortLived)
                KeepLater(path, remove);
        }

        foreach (var add in actions.Select(action => action.Add).OfType<AddAction>())
        {
            var path = Uri.UnescapeDataString(add.Path);
            files[path] = (added++, add);
            tombstones.Remove(path);
        }

        return new()
        {
            Version = version,
            Source = source,
            Protocol = actions.LastOrDefault(action => action.Protocol is not null)?.Protocol ?? Protocol,
            Metadata = actions.LastOrDefault(action => action.MetaData is not null)?.MetaData ?? Metadata,
            Files = files.ToImmutable(),
            Tombstones = tombstones.ToImmutable(),
            Transactions = Transactions.SetItems(
                actions.Select(action => action.Txn).OfType<TransactionAction>().Select(txn => KeyValuePair.Create(txn.AppId, txn))),
            Added = added,
            LastErasure = actions.Any(action => ErasedFiles.IsErased(action.Add?.Path ?? "")) ? long.MaxValue
                : actions.Any(action => ErasedFiles.IsErased(action.Remove?.Path ?? "")) ? Math.Max(version, LastErasure)
                : LastErasure,
        };

        // A checkpoint has a file's removals with each of its vectors, in any order.
        void KeepLater(string path, RemoveAction remove)
        {
            if (!(tombstones.GetValueOrDefault(path)?.DeletionTimestamp > remove.DeletionTimestamp))
                tombstones[path] = remove;
        }
    }

    /// <summary>Removes the oldest operations, and the tombstones older than a time in Unix milliseconds.</summary>
    public LogState Trim(long expiry) => this with
    {
        Tombstones = Tombstones.RemoveRange(Tombstones.Where(entry => entry.Value.DeletionTimestamp < expiry).Select(entry => entry.Key)),
        Transactions = Transactions.RemoveRange(Transactions.Values
            .Where(txn => txn.AppId.StartsWith(OperationPrefix, StringComparison.Ordinal))
            .OrderByDescending(txn => txn.Version).Skip(RememberedOperations).Select(txn => txn.AppId)),
    };

    /// <summary>The rows of a checkpoint.</summary>
    public LogAction[] ToActions() =>
    [
        new() { Protocol = Protocol },
        new() { MetaData = Metadata },
        .. Transactions.Values.Select(txn => new LogAction { Txn = txn }),
        .. Files.Values.OrderBy(file => file.Order).Select(file => new LogAction { Add = file.Add with { DataChange = false } }),
        .. Tombstones.Values.Where(remove => !IsLive(remove)).OrderByDescending(remove => remove.DeletionTimestamp)
            .DistinctBy(remove => (remove.Path, remove.DeletionVector))
            .Select(remove => new LogAction { Remove = remove with { DataChange = false } }),
    ];

    /// <summary>Another engine's RESTORE adds a file again with an earlier vector.</summary>
    private bool IsLive(RemoveAction remove) =>
        Files.TryGetValue(Uri.UnescapeDataString(remove.Path), out var file) && file.Add.DeletionVector == remove.DeletionVector;
}
