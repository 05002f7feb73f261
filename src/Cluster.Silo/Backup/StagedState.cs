using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Registers.Protocol;
using Cluster.Shared;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage;
using Cluster.Silo.Storage.Log;
using Cluster.Silo.Tables;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Silo.Backup;

/// <summary>
/// A new state of the cluster, waiting beside a silo's register folder: the backup file, a log with all its registers, a map that names
/// this log as their only replica, and new records for the locks. Nothing reads it before a <see cref="RestoreOrder"/> names it.
/// </summary>
/// <param name="registerFolder">The silo's register folder.</param>
/// <param name="id">The restore.</param>
internal sealed class StagedState(string registerFolder, Guid id)
{
    private const int SyncAfterBytes = 4 << 20;

    private readonly string _folder = Path.Combine(Beside(registerFolder, ".restore"), id.ToString("N"));

    public string BackupPath => Path.Combine(_folder, "backup");

    /// <summary>Whether it was built, and has not been put in place.</summary>
    public bool IsWaiting => File.Exists(LocksPath) && Directory.Exists(LogPath);

    public RegisterMap Map => new RegisterMapFile(LogPath).Latest!;

    public string[] LockRecords => JsonSerializer.Deserialize<string[]>(File.ReadAllText(LocksPath))!;

    /// <summary>The row that names the restored tables' folders; none for a backup without tables.</summary>
    public IEnumerable<(string State, GrainId Grain, string Json)> Catalog =>
        File.Exists(CatalogPath) ? [(CatalogStorage.StateName, CatalogStorage.Id, File.ReadAllText(CatalogPath))] : [];

    public IEnumerable<GrainRow> Rows => BackupContent.ReadAll(BackupPath).OfType<BackupContent.Row>().Select(row => row.Value);

    /// <summary>Null for a backup without reminders.</summary>
    public IReadOnlyList<ReminderEntry>? Reminders =>
        BackupContent.ReadAll(BackupPath).OfType<BackupContent.Reminders>().FirstOrDefault()?.Entries;

    /// <summary>About how much memory the registers will take. Known after <see cref="BuildAsync"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>See <see cref="RestoreOrder.Convergent"/>. Known after <see cref="BuildAsync"/>.</summary>
    public int[] Convergent { get; } = new int[RegisterShards.Durable];

    private string LogPath => Path.Combine(_folder, "log");

    private string CatalogPath => Path.Combine(_folder, "catalog.json");

    private string LocksPath => Path.Combine(_folder, "locks.json");

    /// <summary>Moves a silo's register folder aside and returns its new path. The folder is never deleted.</summary>
    public static string SetAside(string registerFolder, DateTimeOffset now)
    {
        var replaced = Directory.CreateDirectory(Beside(registerFolder, ".replaced")).FullName;
        var to = Path.Combine(replaced, now.ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture));
        Disk.MoveFolder(registerFolder, to);
        Disk.FlushFolder(replaced);
        Disk.FlushFolder(Path.GetDirectoryName(registerFolder)!);
        return to;
    }

    /// <summary>Deletes all staged states next to a silo's register folder.</summary>
    public static void DeleteAll(string registerFolder) => Disk.DeleteFolder(Beside(registerFolder, ".restore"));

    public FileStream CreateBackup()
    {
        Disk.CreatePrivateFolder(_folder);
        return new FileStream(BackupPath, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Read);
    }

    public void SaveCatalog(string json)
    {
        using var file = new FileStream(CatalogPath, FileMode.CreateNew);
        file.Write(Encoding.UTF8.GetBytes(json));
        Disk.Flush(file);
    }

    /// <summary>Builds the log and the map from the backup file, and flushes them to disk.</summary>
    /// <param name="silo">This silo's name.</param>
    /// <param name="floor">The first epoch of the map.</param>
    /// <param name="raiseLocks">Computes the new lock shard records from the copies in the file.</param>
    /// <param name="cancellationToken">Stops building.</param>
    public async Task BuildAsync(
        string silo, long floor, Func<List<BackupContent.LockShard>, string[]> raiseLocks, CancellationToken cancellationToken)
    {
        var locks = new List<BackupContent.LockShard>();
        var log = WriteAheadLog.Open(new PhysicalLogDirectory(LogPath), new WriteAheadLogOptions(), (_, _) => { }, NullLogger.Instance);
        await using (log)
        {
            var (appends, unsynced) = (new HashSet<Task>(), 0);
            foreach (var (stream, record) in LogRecords(floor, locks))
            {
                appends.Add(log.AppendAsync(stream, record, cancellationToken));
                if ((unsynced += record.Length) < SyncAfterBytes)
                    continue;
                await Task.WhenAll(appends).WaitAsync(cancellationToken);
                (appends, unsynced) = ([], 0);
            }

            await Task.WhenAll(appends);
        }

        new RegisterMapFile(LogPath).Save(MapOf(new ReplicaMember(silo, log.Recovered.Identity), floor));
        await using (var file = new FileStream(LocksPath, FileMode.CreateNew))
        {
            await JsonSerializer.SerializeAsync(file, raiseLocks(locks), cancellationToken: cancellationToken);
            Disk.Flush(file);
        }

        foreach (var folder in (string[])[".", "..", "../..", "../../.."])
            Disk.FlushFolder(Path.GetFullPath(folder, _folder));
    }

    /// <summary>Moves the log to the silo's register folder, which must not exist.</summary>
    public void PutInPlace()
    {
        Disk.MoveFolder(LogPath, registerFolder);
        Disk.FlushFolder(Path.GetDirectoryName(registerFolder)!);
        Disk.FlushFolder(_folder);
    }

    public void Delete() => Disk.DeleteFolder(_folder);

    /// <summary>In-memory shards start empty, and the master assigns their members.</summary>
    private static RegisterMap MapOf(ReplicaMember seed, long floor)
    {
        var members = Enumerable.Repeat<IReadOnlyList<ReplicaMember>>([seed], RegisterShards.Count).ToList();
        var map = RegisterMap.Create(members, new Dictionary<string, string>(), DateTimeOffset.FromUnixTimeMilliseconds(floor));
        return map with
        {
            Shards = [.. map.Shards.Select((first, shard) => first with { IsActive = !RegisterShards.IsInMemory(shard), Origin = floor })],
        };
    }

    private static string Beside(string registerFolder, string name) =>
        Path.Combine(Path.GetDirectoryName(registerFolder)!, name, Path.GetFileName(registerFolder));

    private IEnumerable<(byte Stream, byte[] Record)> LogRecords(long floor, List<BackupContent.LockShard> locks)
    {
        var raised = new RaisedVersions(floor);
        foreach (var content in BackupContent.ReadAll(BackupPath))
        {
            switch (content)
            {
                case BackupContent.Register register:
                    Bytes += RegisterTable.SizeOf(register.Name, register.Value?.Length ?? 0);
                    yield return Strong(RegisterShards.Of(register.Name), new StoredEntry(register.Name, raised.Of(register)));
                    break;
                case BackupContent.Convergent(var shard, var key, var state):
                    Bytes += RegisterTable.SizeOf(key, state.Value?.Value?.Length ?? 0)
                        + (state.Map?.Entries.Sum(entry => RegisterTable.SizeOf(entry.Key, entry.Value.Length)) ?? 0);
                    Convergent[shard] += BackupContent.IsSpreadByComparison(state) ? 1 : 0;
                    yield return (DurableReplicas.ConvergentStream, ConvergentCodec.EncodeRecord(shard, key, raised.Of(state)));
                    break;
                case BackupContent.LockShard copy:
                    locks.Add(copy);
                    break;
            }
        }

        for (var shard = 0; shard < RegisterShards.Durable; shard++)
        {
            yield return Strong(shard, new FloorEntry(floor, 0));
            yield return Strong(shard, new EpochEntry(floor, floor));
        }

        static (byte, byte[]) Strong(int shard, JournalEntry entry) => (DurableReplicas.Stream, JournalCodec.Encode(shard, entry));
    }
}
