using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Keeps other writers from a copy or a keyed table while its stream exists, even a stopped one. It would never equal its source again.
/// </summary>
/// <remarks>
/// A stream claims its table before the stream is stored, so two that are created at once can both have a claim. The first of them to
/// commit afterward writes <see cref="Setting"/>, and the other one's commits find that.
/// </remarks>
internal sealed partial class CopyOwners(StreamFinder finder) : ITableOwners
{
    /// <summary>The application ID of the stream that has committed last.</summary>
    public const string Setting = "cluster.stream.owner";

    /// <summary>The lives of the streams that a table's log names, by stream.</summary>
    public static ILookup<string, Guid> StreamsOf(TableSnapshot table) => StreamsOf(table.State.Transactions.Keys);

    /// <summary>The life of the stream that an application ID names, or null.</summary>
    public static Guid? LifeOf(string? application) => StreamsOf([application ?? ""]).SingleOrDefault()?.Single();

    /// <summary>Whether a stream of this name has committed an epoch to a table. Claims and other steps have longer IDs.</summary>
    public static bool HasEpochOf(TableSnapshot table, string stream) => table.State.Transactions.Keys.Any(
        id => Application().Match(id) is var match && match.Value == id && MirrorPlan.IsSame(match.Groups["stream"].Value, stream));

    /// <summary>Whether a table is a copy. A copy has a warning until it has a layout.</summary>
    public static bool IsCopy(TableSnapshot table) =>
        !string.IsNullOrEmpty(table.State.Setting(CopyHeading.Setting) + table.State.Setting(CopyHeading.WarningSetting));

    /// <summary>Whether a table is or was a copy or a keyed table.</summary>
    public static bool HadOwner(TableSnapshot table) =>
        IsCopy(table) || (table.State.Setting(Setting) ?? table.State.Setting(CopyHeading.WarningSetting)) is not null;

    public static bool HasKeyedTable(StreamPlan plan, string name)
    {
        var kind = plan.Sql is null ? nameof(KeyedTableOutput<>) : nameof(SqlSink);
        var isNamed = plan.Of(PieceKind.Sink).Any(sink => MirrorPlan.IsSame(sink.Title, $"sink {kind} {name}"));
        return isNamed && (plan.Sql is null || PipelinePlan.Read(plan.Pipeline).Root.Inputs.Any(IsKeyed));

        static bool IsKeyed(PlanNode output) => output.Types.Any(type => type.Name == typeof(SqlSink).FullName)
            && JsonSerializer.Deserialize<SqlSink>(output.Settings!)!.Kind == SqlSinkKind.KeyedTable;
    }

    public bool AllowsNewColumns(TableSnapshot table) => !IsCopy(table);

    public Task ThrowIfOwnedAsync(string name, TableSnapshot table, CancellationToken cancellationToken) =>
        ThrowIfOwnedAsync(name, table, except: null, cancellationToken);

    /// <exception cref="TableException">A stream with another life has the table.</exception>
    public async Task ThrowIfOwnedAsync(string name, TableSnapshot table, Guid? except, CancellationToken cancellationToken)
    {
        if (HadOwner(table) && await FindRefusalAsync(name, table, table.State.Transactions.Keys, except, cancellationToken) is { } refusal)
            throw new TableException(refusal);
    }

    /// <summary>Returns why a stream may not commit to a table that it has claimed, or null.</summary>
    public Task<string?> FindRivalAsync(string name, TableSnapshot table, Guid life, CancellationToken cancellationToken) =>
        FindRefusalAsync(name, table, [table.State.Setting(Setting) ?? ""], life, cancellationToken);

    [GeneratedRegex(@"^cluster-stream-(?<stream>.+)\.[0-9]+-(?<life>[0-9a-f]{32})")]
    private static partial Regex Application();

    private static ILookup<string, Guid> StreamsOf(IEnumerable<string> applications) => applications
        .Select(id => Application().Match(id)).Where(match => match.Success)
        .ToLookup(match => match.Groups["stream"].Value, match => Guid.Parse(match.Groups["life"].Value));

    private async Task<string?> FindRefusalAsync(
        string name, TableSnapshot table, IEnumerable<string> applications, Guid? except, CancellationToken cancellationToken)
    {
        foreach (var lives in StreamsOf(applications.Where(id => LifeOf(id) != except)))
        {
            var plan = (await finder.LocateAsync(lives.Key, cancellationToken))?.Plan;
            if (plan is null || !lives.Contains(plan.Life))
                continue;

            var stream = SqlText.Identifier(plan.Name);
            if (HasKeyedTable(plan, name))
            {
                return $"The table {name} has the results of the stream {plan.Name}, so nothing else may write to it. Use another name, "
                    + $"or end the stream first: DROP STREAM {stream}.";
            }

            if (IsCopy(table) && await CopiesAsync(plan, name, cancellationToken))
            {
                return $"The table {name} is a copy of the stream {plan.Name}, so nothing else may write to it. Use another name, "
                    + $"or end the copy first: ALTER STREAM {stream} REMOVE {SqlText.Identifier(name)}.";
            }
        }

        return null;
    }

    private async Task<bool> CopiesAsync(StreamPlan plan, string name, CancellationToken cancellationToken)
    {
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
