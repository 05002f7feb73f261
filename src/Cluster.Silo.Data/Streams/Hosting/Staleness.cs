using Cluster.Formats;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

internal enum StalenessKind
{
    /// <summary>The rows were the result at an earlier time. A read gets them with a warning.</summary>
    Behind,

    /// <summary>The stream is still making the rows. A read waits for a while, and then fails.</summary>
    Filling,

    /// <summary>The rows stay wrong or old until a fault ends or a person acts. A read fails.</summary>
    Blocked,
}

/// <summary>Why the rows of a view or a table may differ from the query over its sources.</summary>
internal sealed record Staleness(StalenessKind Kind, string Reason)
{
    private const string Prefix = "stale.";
    private static readonly TimeSpan FillTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Splits a name such as <c>stale.orders</c>, with which a reader accepts any rows.</summary>
    public static (string Name, bool AllowsStale) Parse(string name) =>
        name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) ? (name[Prefix.Length..], true) : (name, false);

    /// <summary>Describes a view or table of a stream that has a fault or is still filling.</summary>
    public static Staleness Of(string subject, StreamLocation stream, StreamStatus status)
    {
        if (stream.HasFault)
            return new(StalenessKind.Blocked, $"{subject} is stale, as a fault has stopped its stream {status.Name}. {status.Problem}");

        var reason = $"{subject} lacks rows until its stream {status.Name} has read its sources to their ends.";
        return status.State == StreamState.Running
            ? new(StalenessKind.Filling, $"{reason} {status.Problem ?? status.Progress}".TrimEnd())
            : new(StalenessKind.Blocked, $"{reason} The stream is stopped, so start it again.");
    }

    /// <summary>Waits until the rows may be read. Returns their warning, or null.</summary>
    /// <exception cref="TableException">The rows are stale, and the reader has not asked for such rows.</exception>
    public static async Task<string?> CheckAsync(
        string name, bool allowsStale, Func<Task<Staleness?>> find, TimeProvider time, CancellationToken cancellationToken)
    {
        var (began, found) = (time.GetTimestamp(), await find());
        if (allowsStale)
            return found?.Reason;

        while (found?.Kind == StalenessKind.Filling && time.GetElapsedTime(began) < FillTimeout)
        {
            await Task.Delay(Pause, time, cancellationToken);
            found = await find();
        }

        if (found is null or { Kind: StalenessKind.Behind })
            return found?.Reason;

        var remedy = found.Kind == StalenessKind.Filling ? " Try again later: SHOW STREAMS has the progress." : "";
        throw new TableException($"{found.Reason}{remedy} To read its rows as they are, use the name {Prefix}{name}.");
    }
}
