using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Keeps other writers from a copy while its stream exists, even a stopped one. It would never equal its source again.</summary>
internal sealed partial class CopyOwners(StreamFinder finder) : ITableOwners
{
    /// <summary>The lives of the streams that a table's log names, by stream.</summary>
    public static ILookup<string, Guid> StreamsOf(TableSnapshot table) => table.State.Transactions.Keys
        .Select(id => Application().Match(id)).Where(match => match.Success)
        .ToLookup(match => match.Groups["stream"].Value, match => Guid.Parse(match.Groups["life"].Value));

    /// <summary>Whether a table is a copy. A copy has a warning until it has a layout.</summary>
    public static bool IsCopy(TableSnapshot table) =>
        !string.IsNullOrEmpty(table.State.Setting(CopyHeading.Setting) + table.State.Setting(CopyHeading.WarningSetting));

    /// <summary>Whether a stream that a table's log names has it as a keyed table.</summary>
    public static bool IsKeyed(string name, TableSnapshot table, StreamPlan plan)
    {
        var kind = plan.Sql is null ? nameof(KeyedTableOutput<>) : nameof(SqlSink);
        return table.State.Setting(CopyHeading.WarningSetting) is not null
            && plan.Of(PieceKind.Sink).Any(sink => MirrorPlan.IsSame(sink.Title, $"sink {kind} {name}"));
    }

    public async Task ThrowIfOwnedAsync(string name, TableSnapshot table, CancellationToken cancellationToken)
    {
        if (!IsCopy(table))
            return;

        foreach (var stream in StreamsOf(table))
        {
            if (await CopiesAsync(stream, name, cancellationToken))
            {
                throw new TableException(
                    $"The table {name} is a copy of the stream {stream.Key}, so nothing else may write to it. Use another name, "
                    + $"or end the copy first: ALTER STREAM {SqlText.Identifier(stream.Key)} REMOVE {SqlText.Identifier(name)}.");
            }
        }
    }

    [GeneratedRegex(@"^cluster-stream-(?<stream>.+)\.[0-9]+-(?<life>[0-9a-f]{32})")]
    private static partial Regex Application();

    private async Task<bool> CopiesAsync(IGrouping<string, Guid> lives, string name, CancellationToken cancellationToken)
    {
        var plan = (await finder.LocateAsync(lives.Key, cancellationToken))?.Plan;
        if (plan is null || !lives.Contains(plan.Life))
            return false;

        if (MirrorPlan.Find(plan) is not { Output: var output } || output.Removed.Any(IsIt))
            return false;

        if (output.Tables.Any(IsIt))
            return true;

        // The tables of a schema show in the status only after the first epoch. A table that was renamed here is no longer a copy.
        var copies = (await finder.StatusAsync(plan.Name, cancellationToken))?.Copies;
        return copies is { Count: 0 } || copies?.Any(copy => IsIt(copy.Table)) == true;

        bool IsIt(string table) => MirrorPlan.IsSame(table, name);
    }
}
