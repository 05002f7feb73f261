using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;
using Cluster.Tests.Storage.Log;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Registers;

public sealed class FullDiskTests
{
    private static readonly WriteAheadLogOptions Options = new() { WaitsForRoom = true, PreparedBytes = 0 };

    private readonly SimulatedDisk _disk = new();
    private readonly Lines _logged = new();

    [Fact]
    public async Task Replicas_OnAFullDisk_AnswerReadsOnly_AndGoOnWhenThereIsRoom()
    {
        var (replicas, log) = await OpenAsync();
        await FlushAsync(log, HandleAsync(replicas, Write("before")));
        _disk.Capacity = _disk.Names.Values.Sum(file => file.Length) + 10;
        var kept = HandleAsync(replicas, Write("kept"));
        for (var attempt = 0; attempt < 100; attempt++)
            log.FlushPending();

        Assert.True(replicas.IsFull);
        Assert.False(kept.IsCompleted);
        Assert.Null(await HandleAsync(replicas, Write("refused")));
        Assert.Null(await HandleAsync(replicas, new ReadRequest(1, "kept")));
        Assert.NotNull((await HandleAsync(replicas, new ReadRequest(1, "before")))!.State.Current.Value);

        _disk.Capacity = long.MaxValue;
        Assert.NotNull(await FlushAsync(log, kept));
        Assert.NotNull(await FlushAsync(log, HandleAsync(replicas, Write("after"))));
        Assert.Collection(_logged, line => Assert.Contains("disk is full", line), line => Assert.Contains("has room again", line));
        _disk.Crash(new Random(1));
        Assert.Equal(["after", "before", "kept"], (await OpenAsync()).Replicas.Names(0, "").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Log_ClosedOnAFullDisk_Ends_AndWritesNothingAfterTheMissingBatch()
    {
        var log = WriteAheadLog.Open(_disk.Mount(), Options, (_, _) => { }, _logged, flushes: false);
        _disk.Capacity = _disk.Names.Values.Sum(file => file.Length) + 100;
        var large = log.AppendAsync(1, new byte[200], TestContext.Current.CancellationToken);
        log.FlushPending();
        var small = log.AppendAsync(1, (byte[])[1], TestContext.Current.CancellationToken);
        await log.DisposeAsync();

        await Assert.ThrowsAsync<LogFailedException>(() => large);
        await Assert.ThrowsAsync<LogFailedException>(() => small);
        Assert.Equal(0, log.DurableSequence);
    }

    [Fact]
    public void Error_ThatRepeats_IsLoggedOnceAMinute_WithACount()
    {
        var time = new FakeTimeProvider();
        var (errors, full) = (new RepeatedErrors(_logged, time), new IOException("No space left"));

        Assert.Equal(1, Enumerable.Range(0, 1000).Count(_ => errors.IsDue(full)));
        Assert.True(errors.IsDue(new FormatException()));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(errors.IsDue(full));
        Assert.Equal("999 more errors of this kind were not logged: No space left", Assert.Single(_logged));
    }

    private static StoreRequest Write(string register) =>
        new(1, register, new Versioned(new Carstamp(1, 1, 0), new OperationId(1, 1), [1]));

    private static async Task<ReplicaResponse?> HandleAsync(DurableReplicas replicas, ReplicaRequest request) =>
        (await replicas.HandleAsync([new(0, request)], (_, failure) => throw failure))[0];

    private static Task<T> FlushAsync<T>(WriteAheadLog log, Task<T> task)
    {
        log.FlushPending();
        return task;
    }

    private async Task<(DurableReplicas Replicas, WriteAheadLog Log)> OpenAsync()
    {
        var (replicas, log) = DurableReplicas.Open(_disk.Mount(), Options, _logged, flushes: false);
        var alone = ReplicaConfiguration.First([new ReplicaMember("silo-1", replicas.Incarnation)]);
        if (await FlushAsync(log, replicas.JoinAsync(0, "silo-1", alone)) is { } transfer)
            await FlushAsync(log, replicas.InstallAsync(0, transfer));
        return (replicas, log);
    }

    private sealed class Lines : List<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
