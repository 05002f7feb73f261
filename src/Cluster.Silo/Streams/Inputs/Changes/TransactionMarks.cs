using System.Runtime.CompilerServices;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Marks where a feed splits a transaction. A plain copy has no operator that could hold it back, so its sink does.</summary>
internal sealed class TransactionMarks(IChangeFeed<DatabaseRow> feed, string? start) : IChangeFeed<DatabaseRow>
{
    /// <summary>The <see cref="DatabaseRow.Table"/> of the event after each part of a transaction, and after its last part.</summary>
    public const int Continues = -1, Ends = -2;

    public void Commit(string position) => feed.Commit(position);

    public async IAsyncEnumerable<ChangeBatch<DatabaseRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var wasWithin = LogPosition.Parse(start).Steps > 0;
        await foreach (var batch in feed.ReadAsync(cancellationToken))
        {
            var at = LogPosition.Parse(batch.Position);
            var mark = new RowChange<DatabaseRow>(ChangeKind.Insert, null, new(at.Steps > 0 ? Continues : Ends, []));
            var isMarked = at.IsCopied && (at.Steps > 0 ? batch.Changes.Count > 0 : wasWithin);
            yield return isMarked ? batch with { Changes = [.. batch.Changes, mark] } : batch;
            wasWithin = at.Steps > 0;
        }
    }
}
