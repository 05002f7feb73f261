using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>One stream; the key is its name. It drives the silos from epoch to epoch.</summary>
[Alias("Cluster.Streams.IStreamGrain")]
internal interface IStreamGrain : IGrainWithStringKey
{
    /// <summary>Makes the stream durable and starts it, or lets it go on. Does nothing when it runs.</summary>
    /// <exception cref="ArgumentException">Taking the stream over would drop other pieces than <paramref name="mayDrop"/>.</exception>
    [Alias("Start"), Idempotent, ResponseTimeout("00:00:30")]
    Task StartAsync(StreamPlan plan, StreamPiece[] mayDrop, CancellationToken cancellationToken);

    /// <summary>Starts a stream with the plan's life and revision, unless one exists. Returns the plan that has the name.</summary>
    /// <exception cref="ArgumentException">The plan cannot run, and was not stored.</exception>
    [Alias("Create"), Idempotent, ResponseTimeout("00:00:30")]
    Task<StreamPlan> CreateAsync(StreamPlan plan, CancellationToken cancellationToken);

    /// <summary>Lets a stopped or failed stream go on with its stored plan. False when there is no stream with this life.</summary>
    [Alias("Resume"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> ResumeAsync(Guid life, CancellationToken cancellationToken);

    /// <summary>Replaces a revision of the plan by one with the same pieces. False when the stream has neither revision.</summary>
    [Alias("Revise"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> ReviseAsync(Guid revision, StreamPlan plan, CancellationToken cancellationToken);

    /// <summary>Stops and forgets the stream, if it has this life. False when it has not stopped yet: ask again.</summary>
    [Alias("Drop"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> DropAsync(Guid life, CancellationToken cancellationToken);

    /// <summary>The stream's plan and where its state is, or null when there is no such stream.</summary>
    [Alias("Locate"), Idempotent]
    Task<StreamLocation?> LocateAsync(CancellationToken cancellationToken);

    /// <summary>The stream as it is now, or null when there is none.</summary>
    [Alias("GetStatus"), Idempotent]
    Task<StreamStatus?> GetStatusAsync(CancellationToken cancellationToken);

    /// <summary>Stops the stream behind its next epoch. False when it has not come to its end yet: ask again.</summary>
    [Alias("Stop"), Idempotent]
    Task<bool> StopAsync(CancellationToken cancellationToken);

    /// <summary>Sets the event aside that holds the stream up, and returns it. Null when none does.</summary>
    [Alias("Skip"), ResponseTimeout("00:00:30")]
    Task<DeadLetter?> SkipAsync(CancellationToken cancellationToken);

    /// <summary>Sets event time back to some ticks. False when there is no such stream.</summary>
    [Alias("Rewind"), ResponseTimeout("00:00:30")]
    Task<bool> RewindAsync(long time, CancellationToken cancellationToken);

    /// <summary>Deletes all that is stored of a stream that does not run.</summary>
    [Alias("Forget"), Idempotent, ResponseTimeout("00:00:30")]
    Task ForgetAsync(CancellationToken cancellationToken);
}

/// <summary>Takes in events and reads views, on whichever silo the caller is near to. Key 0.</summary>
[Alias("Cluster.Streams.IStreamAccessGrain")]
internal interface IStreamAccessGrain : IGrainWithIntegerKey
{
    /// <summary>Returns when the events, each a JSON value, are on the disks of two silos. False when there is no such stream.</summary>
    [Alias("Push"), ResponseTimeout("00:00:30")]
    Task<bool> PushAsync(string stream, string? input, [Immutable] byte[][] events, CancellationToken cancellationToken);

    /// <summary>Null when there is no such view.</summary>
    [Alias("ReadView"), Idempotent, ResponseTimeout("00:01:00")]
    Task<ViewRows?> ReadViewAsync(string view, CancellationToken cancellationToken);
}

/// <summary>The names of all streams. One grain, with key 0.</summary>
[Alias("Cluster.Streams.IStreamIndexGrain")]
internal interface IStreamIndexGrain : IGrainWithIntegerKey
{
    [Alias("Add"), Idempotent]
    Task AddAsync(string name, CancellationToken cancellationToken);

    [Alias("Remove"), Idempotent]
    Task RemoveAsync(string name, CancellationToken cancellationToken);

    [Alias("List"), Idempotent]
    Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken);
}
