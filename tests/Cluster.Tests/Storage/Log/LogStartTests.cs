using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tests.Storage.Log;

public sealed class LogStartTests
{
    private static readonly WriteAheadLogOptions Options = new() { NotesStart = true, PreparedBytes = 0 };

    [Fact]
    public void Start_IsRememberedWhileTheLogGrows_UntilItIsForgotten()
    {
        var disk = new SimulatedDisk();
        Assert.Null(Append(Open(disk)).Recovered.Start);
        Assert.Equal(new LogStart(1, IsCut: false), Append(Open(disk)).Recovered.Start);
        disk.Crash(new Random(1));

        var log = Open(disk);
        Assert.Equal(new LogStart(1, IsCut: false), log.Recovered.Start);
        log.ForgetStart();
        disk.Crash(new Random(1));
        Assert.Equal(new LogStart(2, IsCut: false), Open(disk).Recovered.Start);
    }

    [Fact]
    public void CutTail_IsRemembered_WhereverThePowerFailsDuringRecovery()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var disk = new SimulatedDisk();
            Append(Append(Open(disk)));
            var segment = disk.Names.Values.Single();
            segment.Write(segment.Length - 1, [0xFF]);
            segment.Sync(keep: true);
            disk.Restart();
            disk.CrashAt = seed % 20;
            Assert.True(Record.Exception(() => Open(disk)) is null or PowerFailureException);
            disk.Crash(new Random(seed));

            Assert.Equal(new LogStart(1, IsCut: true), Open(disk).Recovered.Start);
        }
    }

    private static WriteAheadLog Open(SimulatedDisk disk) =>
        WriteAheadLog.Open(disk.Mount(), Options, (_, _) => { }, NullLogger.Instance, flushes: false);

    private static WriteAheadLog Append(WriteAheadLog log)
    {
        _ = log.AppendAsync(1, (byte[])[1, 2, 3], TestContext.Current.CancellationToken);
        log.FlushPending();
        return log;
    }
}
