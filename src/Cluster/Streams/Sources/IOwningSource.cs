using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>A source that stores something for its stream, such as a replication slot, and names it after the stream.</summary>
internal interface IOwningSource
{
    StreamPlan Plan { get; set; }

    /// <summary>The source's index among those of the plan. Set before a part is opened.</summary>
    int Number { get; set; }
}
