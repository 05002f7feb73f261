using System.Security.Cryptography;
using Cluster.Shared;

namespace Cluster.LocalHosting.Processes;

/// <summary>
/// Records a run's processes on disk, so that the guardian or the next engine can kill them after a crash. Process IDs are reused, so each
/// entry includes the start time. A process that the engine started but had not yet recorded is found by the run ID in its environment.
/// </summary>
internal sealed class RunRecord
{
    /// <summary>The environment variable that holds the run ID.</summary>
    public const string Variable = "CLUSTER_RUN";

    private readonly Lock _lock = new();

    private RunRecord(string path) => FilePath = path;

    public string FilePath { get; }

    /// <summary>The run ID.</summary>
    public string Run { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));

    /// <summary>Kills the previous run's remaining processes, and starts a new record.</summary>
    public static RunRecord Begin(string path)
    {
        if (File.Exists(path))
            EndProcesses(path, File.ReadLines(path).FirstOrDefault() ?? "");

        var record = new RunRecord(path);
        File.WriteAllText(path, record.Run + '\n');
        return record;
    }

    /// <summary>Kills a run's remaining processes.</summary>
    public static void EndProcesses(string path, string run)
    {
        string[] lines = File.Exists(path) ? Disk.ReadText(path).Split('\n') : [];
        var recorded = lines.FirstOrDefault() == run ? lines.Skip(1).Select(line => line.Split(' ')) : [];
        ProcessTree.Kill(recorded
            .Where(fields => fields.Length == 2 && int.TryParse(fields[0], out var id) && ProcessTree.StartOf(id) == fields[1])
            .Select(fields => int.Parse(fields[0])));
        for (var pass = 0; pass < 3; pass++)
        {
            // A later pass finds processes that start while the others are being killed.
            ProcessTree.Kill(ProcessTree.FindByEnvironment(Variable, run));
        }
    }

    public void Add(int processId)
    {
        lock (_lock)
        {
            try
            {
                File.AppendAllText(FilePath, $"{processId} {ProcessTree.StartOf(processId)}\n");
            }
            catch (IOException)
            {
                // The disk is full. Most processes can still be found by the run ID.
            }
        }
    }
}
