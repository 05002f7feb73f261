using Cluster.Registers.Typing;
using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.OrleansTransactions;

/// <summary>
/// Imports and exports one state. A second item keeps the sequence number of the imported value, so that a later commit of Orleans' engine
/// is noticed. Must be used on the grain's scheduler.
/// </summary>
internal sealed class StateMover<T>(
    StateItem<T> item, OldStorage<T> old, ClusterTransactions transactions, OrleansTransactionsOptions options) : IStateMover
    where T : class, new()
{
    private const string Section = OrleansTransactionsOptions.SectionName;

    private Task? _import;
    private Task<bool>? _export;

    private string SequenceItem => item.Name + "#imported";

    public Task EnsureImportedAsync()
    {
        if (options.OldStorage == OldStorageUse.Export)
            throw new NotSupportedException($"{old.Description} cannot be used while {Section}:OldStorage is Export.");
        if (options.OldStorage == OldStorageUse.Ignore)
            return Task.CompletedTask;
        if (_import is not (null or { IsFaulted: true } or { IsCanceled: true }))
            return _import;

        // The import is a transaction of its own, so it must not inherit the caller's.
        using (ExecutionContext.SuppressFlow())
            return _import = Task.Factory.StartNew(ImportAsync, CancellationToken.None, default, TaskScheduler.Current).Unwrap();
    }

    public async Task<bool> HasCommittedAsync(Guid transaction) =>
        (await old.LoadAsync().ConfigureAwait(true)).Metadata.CommitRecords.ContainsKey(transaction);

    public Task<bool> ExportAsync()
    {
        if (options.OldStorage != OldStorageUse.Export)
            throw new NotSupportedException($"{old.Description} cannot be exported. Set {Section}:OldStorage to Export on all silos.");
        return _export is { IsCompleted: false } ? _export : _export = MoveBackAsync();
    }

    private async Task ImportAsync()
    {
        var stored = await old.LoadAsync().ConfigureAwait(true);
        if (stored is { CommittedSequenceId: 0, PendingStates.Count: 0 })
            return;
        var known = SequenceOf(await item.Items.PeekAsync(SequenceItem).ConfigureAwait(true));
        if (known > 0 && known >= stored.CommittedSequenceId)
            return;
        var (theirs, sequence) = await OldStorage<T>.FindCommittedAsync(stored).ConfigureAwait(true);
        if (sequence == 0)
            return;

        await transactions.RunAsync(async _ =>
        {
            var (ours, imported) = await LockAsync().ConfigureAwait(true);
            if (imported < sequence)
                await WriteAsync(ours is null || PrefersOld(ours, theirs) ? item.Encode(theirs) : ours, sequence).ConfigureAwait(true);
        }).ConfigureAwait(true);
    }

    /// <summary>After a crash between the two writes, both engines have the same value, which is no conflict.</summary>
    private async Task<bool> MoveBackAsync()
    {
        var (ours, imported) = await transactions.RunAsync(_ => LockAsync()).ConfigureAwait(true);
        if (ours is null)
            return false;
        var (theirs, sequence) = await OldStorage<T>.FindCommittedAsync(await old.LoadAsync().ConfigureAwait(true)).ConfigureAwait(true);
        if (sequence <= imported || !PrefersOld(ours, theirs))
            await old.StoreAsync(item.Decode(ours), after: Math.Max(sequence, imported)).ConfigureAwait(true);
        await transactions.RunAsync(_ => WriteAsync(null, null)).ConfigureAwait(true);
        return true;
    }

    /// <summary>Decides between Cluster's value and one that Orleans' engine has committed since the import.</summary>
    private bool PrefersOld(byte[] ours, T theirs) => options.OnConflict switch
    {
        StateConflictRule.KeepOrleans => true,
        StateConflictRule.KeepCluster => false,
        _ when item.Encode(item.Decode(ours)).AsSpan().SequenceEqual(item.Encode(theirs)) => false,
        _ => throw new InvalidOperationException(
            $"{old.Description} has one value in Cluster, and another that Orleans' own engine committed later. Stop all silos that "
                + $"call UseTransactions(), and set {Section}:OnConflict to KeepCluster or KeepOrleans."),
    };

    private long SequenceOf(byte[]? bytes) => bytes is null ? 0 : TypedValue.Read<long>(item.Serializer, bytes);

    private async Task<(byte[]? Value, long Imported)> LockAsync() => (
        await item.Items.LockAsync(item.Name).ConfigureAwait(true),
        SequenceOf(await item.Items.LockAsync(SequenceItem).ConfigureAwait(true)));

    private async Task WriteAsync(byte[]? value, long? sequence)
    {
        var mark = sequence is { } number ? TypedValue.Write(item.Serializer, number) : null;
        await item.Items.OperateAsync(item.Name, Access.Write, value).ConfigureAwait(true);
        await item.Items.OperateAsync(SequenceItem, Access.Write, mark).ConfigureAwait(true);
    }
}
