using System.Globalization;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Tells a query that a table is not up to date with the database that a stream follows for it. The table's log names its streams, and
/// each version of a plain copy has its own warning.
/// </summary>
internal sealed class CopyWarnings(StreamFinder finder, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<string?> FindAsync(string name, TableSnapshot table, CancellationToken cancellationToken)
    {
        var own = table.State.Setting(CopyHeading.WarningSetting) is { Length: > 0 } text ? text : null;
        if (own is null && table.State.Setting(CopyHeading.Setting) is "")
            return null;

        foreach (var stream in CopyOwners.StreamsOf(table))
        {
            try
            {
                var found = FindAsync(name, own, stream, cancellationToken);
                if (await found.WaitAsync(Timeout, time, cancellationToken) is { } warning)
                    return warning;
            }
            catch (Exception e) when (e is TimeoutException or OrleansException)
            {
                return own ?? $"The table {name} may be out of date, because its stream {stream.Key} does not answer.";
            }
        }

        return null;
    }

    private async Task<string?> FindAsync(string name, string? own, IGrouping<string, Guid> lives, CancellationToken cancellationToken)
    {
        if (await finder.LocateAsync(lives.Key, cancellationToken) is not { Plan: var plan } || !lives.Contains(plan.Life))
            return null;

        var status = plan.Of(PieceKind.Source).Any(MirrorStatus.IsDatabase) ? await finder.StatusAsync(plan.Name, cancellationToken) : null;
        var isCopy = status is { Copies.Count: > 0 };
        var maxLag = MirrorStatus.MaxLag + (plan.Interval ?? default);
        var ofStream = status switch
        {
            null => null,
            { Problem: { } problem, IsProblemOfCopies: false } =>
                $"The table {name} may be out of date, because its stream {plan.Name} has a problem: {problem}",
            { State: not StreamState.Running } => $"The table {name} may be out of date, because its stream {plan.Name} is stopped.",
            _ when own is not null => null,
            _ when isCopy && !status.Copies.Any(copy => MirrorPlan.IsSame(copy.Table, name)) =>
                $"The table {name} was a copy under another name, and the stream {plan.Name} no longer updates it.",
            _ when status.Lag > maxLag =>
                string.Create(CultureInfo.InvariantCulture, $"The table {name} is {status.Lag.TotalSeconds:N0} seconds behind PostgreSQL."),
            { Progress: { } progress } when !isCopy => $"The table {name} does not show what its stream is still reading. {progress}",
            _ => null,
        };
        if (ofStream is null)
            return own;

        return own is null ? ofStream : $"{own} {ofStream}";
    }
}
