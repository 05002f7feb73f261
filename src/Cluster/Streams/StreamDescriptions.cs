namespace Cluster.Streams;

/// <summary>Describes where a stream's events come from. The silos read each event exactly once.</summary>
public abstract record StreamSource<T>
{
    // The silos make an IStreamSource<T> of a description, which travels in the plan. They know their own only.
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
/// Which output of which stream a sink is. Under this name it keeps the number of the epoch that it published last. A stream that is
/// forgotten and started anew under the same name has later epochs than before.
/// </summary>
/// <param name="Stream">The stream's name: letters, digits, <c>-</c>, <c>_</c> and <c>.</c></param>
/// <param name="Number">The output's slot in the stream.</param>
/// <param name="Life">Tells the stream from forgotten ones of the same name, and from those of other clusters.</param>
/// <param name="Format">See <see cref="Protocol.StreamPlan.Format"/>.</param>
internal sealed record StreamOutput(string Stream, int Number, Guid Life = default, int Format = 0)
{
    public override string ToString() => $"{Stream}.{Number}";
}
