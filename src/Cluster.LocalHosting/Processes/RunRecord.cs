using System.Security.Cryptography;

namespace Cluster.LocalHosting.Processes;

/// <summary>
/// The processes of a run, on disk for whoever finds the engine dead and ends them: its guardian, or the next engine over the folder. A
/// process is known by its id and the moment it started, since ids are given out again; one that was started in the engine's last moment,
/// before it was written down, by the run's mark in its environment.
/// </summary>
internal sealed class RunRecord
{
    /// <summary>The variable by which the processes of a run are known.</summary>
    public const string Variable = "CLUSTER_RUN";

    private readonly Lock _lock = new();

    private RunRecord(string path) => FilePath = path;

    public string FilePath { get; }

    /// <summary>The run's mark.</summary>
    public string Run { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));

    /// <summary>Ends what is left of the run before, and begins the record of a new one.</summary>
    public static RunRecord Begin(string path)
    {
        if (File.Exists(path))
        {
            EndProcesses(path, File.ReadLines(path).FirstOrDefault() ?? "");
        }

        var record = new RunRecord(path);
        File.WriteAllText(path, record.Run + '\n');
        return record;
    }

    /// <summary>Ends what still lives of a run.</summary>
    public static void EndProcesses(string path, string run)
    {
        string[] lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        var recorded = lines.FirstOrDefault() == run ? lines.Skip(1).Select(line => line.Split(' ')) : [];
        ProcessTree.Kill(recorded
            .Where(fields => fields.Length == 2 && int.TryParse(fields[0], out var id) && ProcessTree.StartOf(id) == fields[1])
            .Select(fields => int.Parse(fields[0])));
        for (var pass = 0; pass < 3; pass++)
        {
            // What is started while the others are being ended is found in a further pass.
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
                // A full disk. Most processes are found by the mark all the same.
            }
        }
    }
}
