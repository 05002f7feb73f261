namespace Cluster.Streams;

/// <summary>A source that retains events until the stream has committed them.</summary>
internal interface IForgettingSource
{
    /// <summary>Called after a position is committed. The events before it will not be read again.</summary>
    ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken);
}
