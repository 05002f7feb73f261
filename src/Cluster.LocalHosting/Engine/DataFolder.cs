using System.Text.Json;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Cluster.LocalHosting.Terminal;
using Cluster.Shared;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting.Engine;

/// <summary>The <c>.cluster</c> folder, held by one AppHost at a time.</summary>
internal sealed class DataFolder : IDisposable
{
    private readonly FileStream _lock;

    private DataFolder(string path, FileStream lockFile)
    {
        FolderPath = path;
        _lock = lockFile;
        Run = RunRecord.Begin(Path.Combine(path, "run"));
        DeleteFilesOfTheRun();
        Disk.CreatePrivateFolder(Path.Combine(path, "work"));
    }

    public string FolderPath { get; }

    public string Logs => Path.Combine(FolderPath, "logs");

    /// <summary>The processes of the run.</summary>
    public RunRecord Run { get; }

    private string ControlFile => Path.Combine(FolderPath, ControlClient.FileName);

    private string ClientFile => Path.Combine(FolderPath, "client.json");

    private string SiloFile => Path.Combine(FolderPath, "silo.json");

    /// <summary>Creates the folder if necessary, locks it, and cleans up after a killed AppHost.</summary>
    /// <exception cref="CannotStartException">Another AppHost holds it, or it cannot be written.</exception>
    public static DataFolder Open(string path)
    {
        try
        {
            DataFolders.Create(path, "logs", "jobs", "files");
            Disk.MakePrivate(Path.Combine(path, "redis"));
            Disk.MakePrivate(Path.Combine(path, "dashboard"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CannotStartException($"The data folder {path} cannot be created: {e.Message} Choose another with --data DIR.", e);
        }

        return new DataFolder(path, Lock(path));
    }

    /// <summary>
    /// Returns the cluster's secret, or null if the configuration turns it off. A generated secret outlasts the run, so that browsers stay
    /// signed in and saved connections keep working.
    /// </summary>
    public string? ReadSecret(IConfiguration configuration) => configuration[SecretFile.Key] switch
    {
        null or "" => SecretFile.ReadOrCreate(Path.Combine(FolderPath, "cluster.secret")),
        var setting => SecretFile.IsOff(setting) ? null : setting,
    };

    /// <summary>
    /// Writes the files that other processes read to reach the AppHost, or to join its cluster as a client or a silo. A silo's variables
    /// are null until they are known.
    /// </summary>
    public async Task PublishAsync(
        ControlInfo control, IEnumerable<KeyValuePair<string, string?>>? siloVariables, CancellationToken cancellationToken)
    {
        if (siloVariables is not null)
        {
            var silo = siloVariables.ToDictionary(one => one.Key.Replace("__", ":", StringComparison.Ordinal), one => one.Value);
            await OwnerOnlyFile.WriteAsync(SiloFile, JsonSerializer.Serialize(silo), cancellationToken);
            await OwnerOnlyFile.WriteAsync(ClientFile, JsonSerializer.Serialize(ForClients(silo)), cancellationToken);
        }

        await OwnerOnlyFile.WriteAsync(ControlFile, JsonSerializer.Serialize(control, JsonSerializerOptions.Web), cancellationToken);
    }

    /// <summary>Kills the run's remaining processes and unlocks the folder.</summary>
    public void Dispose()
    {
        RunRecord.EndProcesses(Run.FilePath, Run.Run);
        Disk.Delete(Run.FilePath);
        DeleteFilesOfTheRun();
        _lock.Dispose();
    }

    /// <summary>Selects a client's configuration from a silo's, without the password of the grains' storage.</summary>
    private static object ForClients(Dictionary<string, string?> silo)
    {
        var membership = silo["Orleans:Clustering:ServiceKey"]!;
        return new
        {
            Orleans = new
            {
                ClusterId = silo["Orleans:ClusterId"],
                ServiceId = silo["Orleans:ServiceId"],
                Clustering = new { ProviderType = silo["Orleans:Clustering:ProviderType"], ServiceKey = membership },
            },
            ConnectionStrings = new Dictionary<string, string?> { [membership] = silo[$"ConnectionStrings:{membership}"] },
            Cluster = new { Secret = silo[SecretFile.Key] },
        };
    }

    /// <summary>The OS releases the lock however its holder exits. The file itself remains.</summary>
    private static FileStream Lock(string path)
    {
        var file = Path.Combine(path, "lock");
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new CannotStartException($"{file} cannot be written: {e.Message} Choose another folder with --data DIR.", e);
        }
        catch (IOException e)
        {
            var holder = ControlClient.FindIn(path) is { } control
                ? $" (process {control.ProcessId}, since {control.StartedAt.ToLocalTime():t})"
                : "";
            throw new CannotStartException(
                $"Another AppHost is using {path}{holder}. "
                + $"Stop it (Ctrl+C in its terminal, or: {CommandText.OfAppHost(path)} down), or choose another folder with --data DIR.",
                e);
        }
    }

    private void DeleteFilesOfTheRun()
    {
        Disk.Delete(ControlFile);
        Disk.Delete(ClientFile);
        Disk.Delete(SiloFile);
        Disk.DeleteFolder(Path.Combine(FolderPath, "work"));
    }
}
