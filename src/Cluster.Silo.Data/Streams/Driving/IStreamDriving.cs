using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>A stream's driver, as its grain sees it.</summary>
internal interface IStreamDriving
{
    StreamRecord Record { get; }

    /// <summary>The reason why the stream cannot make progress, or null.</summary>
    string? Problem { get; }

    /// <summary>The event that caused <see cref="Problem"/>, if any.</summary>
    HeldEvent? Held { get; }

    /// <summary>Whether the driver waits for its assembly, a source, a sink or an operator, and ends no epoch meanwhile.</summary>
    bool IsStuck { get; }

    /// <inheritdoc cref="StreamLocation.HasFault"/>
    bool HasFault { get; }

    /// <inheritdoc cref="Mirrors.MirrorSink.Problems"/>
    IReadOnlyDictionary<string, string>? CopyProblems { get; }

    /// <summary>The status of the running stream, or null if the driver adds nothing to what is stored.</summary>
    StreamStatus? StatusOf(StoredStream current);

    /// <summary>Stops the stream after its next epoch.</summary>
    void Stop();

    /// <summary>Drives the stream until it ends or another driver has taken over.</summary>
    Task DriveAsync();
}
