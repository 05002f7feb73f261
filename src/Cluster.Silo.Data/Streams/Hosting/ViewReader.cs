using Cluster.Formats;
using Cluster.Silo.Compute;
using Cluster.Silo.Sql;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>Reads views: from the memory of the silos while their stream runs, and otherwise from the grain storage.</summary>
internal sealed class ViewReader(StreamServices services, StreamFinder finder, CopyWarnings copies, CodeWorkers workers) : INamedTables
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>How long to wait for silos that are starting a new run, before falling back to the storage.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The rows of a view; null when there is no such view.</summary>
    public async Task<ViewRows?> ReadAsync(string name, CancellationToken cancellationToken)
    {
        var began = services.Time.GetTimestamp();
        while (await finder.FindViewAsync(name, cancellationToken) is var (stream, view))
        {
            var parts = await AskSilosAsync(stream, view).WaitAsync(cancellationToken);
            if (parts is null && (stream.Silos.Length == 0 || services.Time.GetElapsedTime(began) > RetryTimeout))
            {
                parts = await StreamCodeCalls.RunAsync(
                    workers, stream.Plan, calls => calls.ReadStoredAsync(stream, view, cancellationToken), cancellationToken);
            }

            if (parts is not null)
            {
                if (parts.FindAll(part => part.Columns.Length == 0) is [_, ..] shares)
                    parts = [await services.SqlPipelines.FinishAsync(await services.CodeOfAsync(stream.Plan), shares, cancellationToken)];

                ViewRows.ThrowIfTooLarge(name, parts.Sum(part => (long)part.Lines.Length));
                return parts[0] with { Lines = StoredSections.Join(parts.ConvertAll(part => part.Lines)) };
            }

            await Task.Delay(Pause, services.Time, cancellationToken);
        }

        return null;
    }

    /// <summary>Reads a view for a program, which may give a name such as <c>stale.totals</c>.</summary>
    /// <exception cref="ClusterException">The view is stale.</exception>
    public async Task<ViewRows?> ReadCheckedAsync(string given, CancellationToken cancellationToken)
    {
        var (name, allowsStale) = Staleness.Parse(given);
        try
        {
            if (!allowsStale)
                await CheckAsync(name, allowsStale, warns: false, cancellationToken);
        }
        catch (TableException e)
        {
            throw new ClusterException(e.Message);
        }

        return await ReadAsync(name, cancellationToken);
    }

    public Task<(TableSnapshot Table, string? Warning)> ReadTableAsync(
        string name, bool allowsStale, Func<Task<TableSnapshot>> read, CancellationToken cancellationToken) =>
            copies.ReadAsync(name, allowsStale, read, cancellationToken);

    async Task<NamedTable?> INamedTables.ReadAsync(string name, bool allowsStale, CancellationToken cancellationToken)
    {
        if (await finder.FindViewAsync(name, cancellationToken) is not { Stream.Plan: var plan })
            return null;

        // No program watches a SQL stream, so its readers must learn that it makes no progress.
        var warning = await CheckAsync(name, allowsStale, warns: plan.Sql is not null, cancellationToken);
        return await ReadAsync(name, cancellationToken) is { } rows
            ? new(name, rows.Columns, rows.Lines) { Warning = warning, SourceTypes = plan.SourceTypes }
            : null;
    }

    private Task<string?> CheckAsync(string name, bool allowsStale, bool warns, CancellationToken cancellationToken) =>
        Staleness.CheckAsync(name, allowsStale, () => FindStalenessAsync(name, warns, cancellationToken), services.Time, cancellationToken);

    private async Task<Staleness?> FindStalenessAsync(string name, bool warns, CancellationToken cancellationToken)
    {
        if (await finder.FindViewAsync(name, cancellationToken) is not { Stream: var stream })
            return null;

        var needsStatus = warns || stream.IsFilling || stream.HasFault;
        if (!needsStatus || await finder.StatusAsync(stream.Plan.Name, cancellationToken) is not { } status)
            return null;

        if (stream.IsFilling || stream.HasFault)
            return Staleness.Of($"The view {name}", stream, status);

        var warning = status switch
        {
            { Problem: { } problem } => $"The view {name} may be out of date, because its stream has a problem: {problem}",
            { State: not StreamState.Running } => $"The stream {name} is stopped. ALTER STREAM {name} START brings its view up to date.",
            { Progress: { } progress } => $"The view {name} does not show what its stream is still reading. {progress}",
            { Events: 0 } => $"The stream {name} had not processed an event when this query began.",
            _ => null,
        };
        return warning is null ? null : new(StalenessKind.Behind, warning);
    }

    private async Task<List<ViewRows>?> AskSilosAsync(StreamLocation stream, int view)
    {
        var parts = await Task.WhenAll(stream.Silos.Select(async silo =>
        {
            try
            {
                return await services.Hosts.At(silo).ReadViewAsync(stream.Plan.Name, view, stream.Run, stream.Epoch);
            }
            catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
            {
                services.Logger.SiloDoesNotAnswer(e, stream.Plan.Name, silo);
                return null;
            }
        }));
        return parts.Length == 0 || parts.Any(part => part is null) ? null : [.. parts.OfType<ViewRows>()];
    }
}
