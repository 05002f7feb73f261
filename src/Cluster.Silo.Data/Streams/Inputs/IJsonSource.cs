namespace Cluster.Silo.Streams.Inputs;

/// <summary>A source whose events arrive as separate JSON values.</summary>
internal interface IJsonSource<T> : Cluster.Streams.IStreamSource<T>
{
    /// <summary>Replaces the matching of fields with properties. It throws <c>JsonException</c> for a bad event.</summary>
    Func<byte[], T>? Parse { get; set; }
}
