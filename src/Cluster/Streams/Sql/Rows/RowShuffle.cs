using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Brings rows to the silos that own their keys. All silos must make the same calls in the same order.</summary>
internal sealed class RowShuffle(SqlExchange exchange, int[] owners)
{
    public bool Owns(byte[] key) => owners[KeyGroups.Of(key)] == exchange.Index;

    /// <summary>Replaces some tables by this silo's share of them. Returns the union of all silos' flags.</summary>
    public async Task<long> RunAsync(RowTable[] tables, int[] numbers, long flags, CancellationToken cancellationToken)
    {
        if (exchange.Silos == 1)
            return flags;

        var blocks = Enumerable.Range(0, exchange.Silos).Select(_ => new RowWriter()).ToList();
        foreach (var number in numbers)
        {
            (var rows, tables[number]) = (tables[number].All, new RowTable());
            foreach (var row in rows)
            {
                if (owners[KeyGroups.Of(row.Key)] is var owner && owner == exchange.Index)
                    tables[number].Add(row);
                else
                    row.Write(blocks[owner], number);
            }
        }

        var others = Enumerable.Range(0, exchange.Silos).Where(silo => silo != exchange.Index).ToList();
        exchange.Send(others.Select(silo => (silo, new[] { new SqlSegment(SegmentKind.Block, blocks[silo].Written.ToArray(), flags) })));
        foreach (var segment in await exchange.ReceiveAsync(others, cancellationToken).ConfigureAwait(false))
        {
            flags |= segment.Rows;
            foreach (var (number, row) in CountedRow.ReadAll(segment.Bytes))
                tables[number].Add(row);
        }

        return flags;
    }
}
