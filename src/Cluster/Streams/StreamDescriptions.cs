namespace Cluster.Streams;

/// <summary>Describes where a stream's events come from. The silos read each event exactly once.</summary>
public abstract record StreamSource<T>
{
    // Silos create an IStreamSource<T> from the description in the plan, and support only the built-in descriptions.
    private protected StreamSource()
    {
    }
}

/// <summary>Describes where a stream's results go. Each result is written exactly once, except that Kafka may receive duplicates.</summary>
public abstract record StreamSink<T>
{
    private protected StreamSink()
    {
    }
}

/// <summary>
/// Identifies one output of one stream. A sink stores its last published epoch under this name. A stream that is forgotten and restarted
/// under the same name continues with higher epochs.
/// </summary>
/// <param name="Stream">The stream's name: letters, digits, <c>-</c>, <c>_</c> and <c>.</c></param>
/// <param name="Number">The output's slot in the stream.</param>
/// <param name="Life">Distinguishes the stream from forgotten ones with the same name, and from those of other clusters.</param>
/// <param name="Format">See <see cref="Protocol.StreamPlan.Format"/>.</param>
internal sealed record StreamOutput(string Stream, int Number, Guid Life = default, int Format = 0)
{
    public override string ToString() => $"{Stream}.{Number}";
}
