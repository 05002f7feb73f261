using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>Drives one stream from epoch to epoch. The grain key is the stream's name.</summary>
[Alias("Cluster.Streams.IStreamGrain")]
internal interface IStreamGrain : IGrainWithStringKey
{
    /// <summary>Stores and starts the stream, or resumes or upgrades it. Does nothing if the same build is already running.</summary>
    /// <remarks>The plan's revision identifies the call. A late duplicate does not start a stream that has ended since.</remarks>
    /// <exception cref="ArgumentException">The upgrade would drop pieces that are not in <paramref name="mayDrop"/>.</exception>
    [Alias("Start"), Idempotent, ResponseTimeout("00:00:30")]
    Task StartAsync(StreamPlan plan, StreamPiece[] mayDrop, CancellationToken cancellationToken);

    /// <summary>Starts a stream with the plan's life and revision, unless one exists. Returns the stored plan.</summary>
    /// <exception cref="ArgumentException">The plan cannot run, and was not stored.</exception>
    [Alias("Create"), Idempotent, ResponseTimeout("00:00:30")]
    Task<StreamPlan> CreateAsync(StreamPlan plan, CancellationToken cancellationToken);

    /// <summary>Resumes a stopped or failed stream with its stored plan. Returns false if no stream has this life.</summary>
    [Alias("Resume"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> ResumeAsync(Guid life, CancellationToken cancellationToken);

    /// <summary>Replaces a revision of the plan by one with the same pieces. False when the stream has neither revision.</summary>
    [Alias("Revise"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> ReviseAsync(Guid revision, StreamPlan plan, CancellationToken cancellationToken);

    /// <summary>Stops and forgets the stream if it has this life. Returns false while it is still stopping, so the caller polls.</summary>
    [Alias("Drop"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> DropAsync(Guid life, CancellationToken cancellationToken);

    /// <summary>The stream's plan and where its state is, or null when there is no such stream.</summary>
    [Alias("Locate"), Idempotent]
    Task<StreamLocation?> LocateAsync(CancellationToken cancellationToken);

    /// <summary>Returns the stream's status, or null if the stream does not exist.</summary>
    [Alias("GetStatus"), Idempotent]
    Task<StreamStatus?> GetStatusAsync(CancellationToken cancellationToken);

    /// <summary>Stops the stream after its next epoch. Returns false while it is still stopping, so the caller polls.</summary>
    [Alias("Stop"), Idempotent]
    Task<bool> StopAsync(string? ifMatch, CancellationToken cancellationToken);

    /// <summary>Sets aside the event that blocks the stream, and returns it. Returns null if there is none.</summary>
    [Alias("Skip"), ResponseTimeout("00:00:30")]
    Task<DeadLetter?> SkipAsync(string? ifMatch, CancellationToken cancellationToken);

    /// <summary>Rewinds event time to the given ticks. Returns false if the stream does not exist.</summary>
    [Alias("Rewind"), ResponseTimeout("00:00:30")]
    Task<bool> RewindAsync(long time, string? ifMatch, CancellationToken cancellationToken);

    /// <summary>Deletes all stored data of a stream that is not running.</summary>
    [Alias("Forget"), Idempotent, ResponseTimeout("00:00:30")]
    Task ForgetAsync(string? ifMatch, CancellationToken cancellationToken);
}

/// <summary>Accepts pushed events and reads views, on whichever silo receives the call. The key is 0.</summary>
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
