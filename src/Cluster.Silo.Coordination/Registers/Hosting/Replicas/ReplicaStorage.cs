using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage;
using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Opens the silo's log at startup, truncates it with snapshots, and closes it at the end of shutdown.</summary>
internal sealed partial class ReplicaStorage(
    ILocalSiloDetails silo, SiloFolders folders, BackgroundClock clock, ILogger<ReplicaStorage> logger)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int SegmentsBeforeSnapshot = 3;
    private static readonly WriteAheadLogOptions LogOptions = new() { WaitsForRoom = true, NotesStart = true };

    private readonly CancellationTokenSource _stopping = new();
    private DurableReplicas? _replicas;
    private RegisterMapFile? _map;
    private Task _shortening = Task.CompletedTask;

    public bool IsOpen => _replicas is not null;

    public DurableReplicas Replicas =>
        _replicas ?? throw new InvalidOperationException("The log of registers is open only while the silo runs.");

    /// <summary>The map that the silo has saved next to its log.</summary>
    public RegisterMapFile Map => _map ?? throw new InvalidOperationException("The log of registers is open only while the silo runs.");

    /// <summary>The folder of the log.</summary>
    public string Folder => folders.RegistersOf(silo.Name);

    /// <summary>
    /// The actor ID for this silo's changes to counters, sets and maps; see <see cref="LogMark.Actor"/>. Until the log has been compared
    /// with its mark, the ID is unique to this process.
    /// </summary>
    public long Actor { get; set; }

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ReplicaStorage), ServiceLifecycleStage.RuntimeStorageServices, OpenAsync, CloseAsync);

    public void Dispose() => _stopping.Dispose();

    /// <summary>The silos whose logs, in sibling folders of this silo's, contain records.</summary>
    public string[] Neighbours() =>
    [
        .. Directory.EnumerateDirectories(Path.GetDirectoryName(Folder)!, "*", new EnumerationOptions())
            .Where(other => other != Folder && HasRecords(other))
            .Select(other => Path.GetFileName(other)),
    ];

    /// <summary>Checks only file names and sizes, because another process may be writing there.</summary>
    private static bool HasRecords(string folder) => new DirectoryInfo(folder).EnumerateFiles("*", new EnumerationOptions())
        .Any(file => LogFileNames.SnapshotThrough(file.Name) is not null
            || (LogFileNames.SegmentFirst(file.Name) is not null && file.Length > LogHeader.Bytes));

    private Task OpenAsync(CancellationToken cancellationToken)
    {
        StorageFormatFile.Check(folders.Root);
        folders.MakePrivate();
        _map = new RegisterMapFile(Folder);
        var replicas = OpenLog();
        if (replicas.Start is not null)
            replicas.Suspect(_ => Doubt.Unchecked);
        Actor = (long)replicas.IncarnationOf(replicas.Start is null ? 0 : RegisterShards.Durable);
        _replicas = replicas;
        _shortening = Task.Run(ShortenAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    private DurableReplicas OpenLog()
    {
        try
        {
            return DurableReplicas.Open(new PhysicalLogDirectory(Folder), LogOptions, logger);
        }
        catch (LogCorruptException damage)
        {
            // Make the silo print the message and exit with code 1 instead of crashing.
            throw new ClusterException(damage.Message, damage);
        }
    }

    private async Task CloseAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _shortening;
        if (_replicas is not null)
            await _replicas.DisposeAsync();
    }

    private async Task ShortenAsync()
    {
        try
        {
            while (true)
            {
                await clock.WaitAsync(Schedule.Snapshots, _stopping.Token);
                if (Replicas.IsFull || (Replicas.SegmentCount < SegmentsBeforeSnapshot && !TakeSweptLog()))
                    continue;
                try
                {
                    await Replicas.SaveSnapshotAsync(_stopping.Token);
                }
                catch (IOException failure)
                {
                    // Either the log is unchanged, or it reports its own failure.
                    logger.Throttled().SnapshotFailed(failure);
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
        }
    }
}
