using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql.Protocol;
using Cluster.Streams.Pipelines;
using static System.FormattableString;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Brings the partial rows of a SQL stream to the silos that own their keys.</summary>
internal sealed partial class KeyShuffle(ContinuousPlan plan, ScriptWorkers workers)
{
    /// <summary>Files are combined before they are sent, in batches of about this size.</summary>
    private const long BatchBytes = 32 << 20;

    private const long MaxOutputBytes = 512 << 20;
    private const string Rows = "cluster placed", Silo = "\"cluster silo\"";

    /// <summary>
    /// An expression that gives equal keys the same number, in any version of DuckDB. Null if the state must stay on one silo. It leaves
    /// out the columns whose equal values may differ as text, such as 0.0 and -0.0, or 1 day and 24 hours.
    /// </summary>
    public static string? HashOf(ContinuousPlan plan)
    {
        // A plan of version 0.3 names its keys if the final step can run for each, but has no step to merge sorted rows.
        var keys = plan.Spread?.Keys ?? (plan.Final?.Contains("ORDER BY", StringComparison.Ordinal) == false ? plan.StateKeys : []);
        var texts = plan.PartialColumns.Where(column => keys.Contains(column.Name) && HasOneText().IsMatch(column.Type))
            .Select(column => $"{SqlText.Identifier(column.Name)}::VARCHAR").ToList();
        return texts.Count == 0 ? null : $"(md5_number(concat({string.Join(", ' ', ", texts)})) & 65535::UHUGEINT)::INTEGER";
    }

    /// <summary>Sends segments to the owners of their rows. Returns the rows that this silo owns, by segment kind.</summary>
    public async Task<ILookup<SegmentKind, byte[]>> RunAsync(
        SqlShuffle shuffle, IEnumerable<SqlSegment> segments, CancellationToken cancellationToken)
    {
        var exchange = shuffle.Exchange;
        if (shuffle.Senders.Contains(exchange.Index))
        {
            var (shares, bytes) = (Enumerable.Range(0, exchange.Silos).Select(_ => new List<SqlSegment>()).ToList(), 0L);
            foreach (var batch in segments.GroupBy(one => (one.Kind, (bytes += one.Bytes.Length) / BatchBytes), one => one.Bytes))
            {
                foreach (var (silo, rows) in await SplitAsync([.. batch], exchange.Silos, cancellationToken))
                    shares[silo].Add(new SqlSegment(batch.Key.Kind, rows));
            }

            exchange.Send(shares.Select((share, silo) => (silo, share.ToArray())));
        }

        return (await exchange.ReceiveAsync(shuffle.Senders, cancellationToken)).ToLookup(one => one.Kind, one => one.Bytes);
    }

    [GeneratedRegex(@"^(BOOLEAN|U?(TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT)|DECIMAL\(\d+,\d+\)|VARCHAR|UUID|DATE|TIMESTAMP[ A-Z_]*)$")]
    public static partial Regex HasOneText();

    /// <summary>Returns a file for each silo that owns any of the rows.</summary>
    private async Task<IEnumerable<(int Silo, byte[] Rows)>> SplitAsync(byte[][] files, int silos, CancellationToken cancellationToken)
    {
        var script = new SqlScript(MaxOutputBytes);
        script.Files(ContinuousPlan.PartsTable, files.Select(file => script.Input(file)));
        var rows = files.Length > 1 ? $"({plan.Combine})" : $"\"{ContinuousPlan.PartsTable}\"";
        script.Table(Rows, Invariant($"SELECT *, {HashOf(plan)} % {silos} AS {Silo} FROM {rows}"));
        var owners = script.Lines($"SELECT DISTINCT {Silo} AS silo FROM \"{Rows}\"");
        var shares = Enumerable.Range(0, silos)
            .Select(silo => script.Rows(Invariant($"SELECT * EXCLUDE ({Silo}) FROM \"{Rows}\" WHERE {Silo} = {silo}"))).ToList();
        await workers.RunAsync(script, cancellationToken);
        return ResultLines.Split(owners.Bytes).Select(line => (int)JsonNode.Parse(line)!["silo"]!).Select(at => (at, shares[at].Bytes));
    }
}
