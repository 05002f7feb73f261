using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Workers;

/// <summary>
/// A process that runs queries for this silo. It communicates over private standard input and output pipes. It exits when they close, so it
/// never outlives the silo.
/// </summary>
internal sealed class QueryWorker : IDisposable
{
    /// <summary>The name prefix of a worker's <see cref="Folder"/>.</summary>
    public const string FolderPrefix = "cluster-query-";

    /// <summary>
    /// The environment variables that a worker inherits. Queries must not see the others, such as connection strings.
    /// </summary>
    private static readonly string[] Environment =
        [
            "PATH", "HOME", "USERPROFILE", "SystemRoot", "TEMP", "TMP", "TMPDIR", "DOTNET_ROOT", "DOTNET_ROOT_X64", "DOTNET_ROOT_ARM64",
            "LD_LIBRARY_PATH", "DOTNET_EnableWriteXorExecute", StrictDisk.Variable,
        ];

    private readonly Process _process;
    private readonly WorkerFiles? _files;

    private QueryWorker(Process process, string folder, WorkerFiles? files) => (_process, Folder, _files) = (process, folder, files);

    /// <summary>The folder for the worker's spill and temporary files. Only this account can read it.</summary>
    public string Folder { get; }

    public bool IsAlive => !_process.HasExited;

    /// <summary>The number of queries sent to this worker.</summary>
    public int Queries { get; private set; }

    /// <exception cref="WorkerFailedException">There is no program at <paramref name="program"/>, or it cannot be started.</exception>
    public static QueryWorker Start(string program, WorkerFiles? files)
    {
        if (!File.Exists(program))
        {
            throw new WorkerFailedException(
                $"This silo has no query worker: there is no {program}. Add the package Cluster.Silo.Sql to the silo's project, "
                + $"or name the worker in {ClusterSqlOptions.SectionName}:{nameof(ClusterSqlOptions.Worker)}.");
        }

        var folder = Directory.CreateTempSubdirectory(FolderPrefix).FullName;
        var start = new ProcessStartInfo(DotnetHost(), [program, folder])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            CreateNoWindow = true,
        };
        foreach (var name in start.Environment.Keys.Except(Environment, StringComparer.OrdinalIgnoreCase).ToArray())
            start.Environment.Remove(name);

        try
        {
            return new QueryWorker(Process.Start(start)!, folder, files);
        }
        catch (Win32Exception e)
        {
            Disk.DeleteFolder(folder);
            throw new WorkerFailedException($"The query worker could not be started with {start.FileName}: {e.Message}", e);
        }
    }

    /// <summary>Runs a query. Cancellation kills the process.</summary>
    /// <exception cref="WorkerFailedException">The process ended during the query.</exception>
    public async Task<WorkerFrame> AskAsync(WorkerRequest request, CancellationToken cancellationToken)
    {
        Queries++;
        using var kill = cancellationToken.Register(Kill);
        try
        {
            if (request.Inputs is not null)
                _files!.Prepare();

            var sent = new WorkerFrame(WorkerFrameKind.Request, (request with { InputFolder = _files?.Folder ?? "" }).ToBytes());
            while (true)
            {
                await sent.WriteAsync(_process.StandardInput.BaseStream, cancellationToken).ConfigureAwait(false);
                var reply = await WorkerFrame.ReadAsync(_process.StandardOutput.BaseStream, cancellationToken).ConfigureAwait(false);
                if (reply.Kind != WorkerFrameKind.Fetch)
                    return reply;

                sent = await _files!.FetchAsync(reply, request.Inputs!, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (IOException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await _process.WaitForExitAsync(cancellationToken).ConfigureAwait(false);
            if (_process.ExitCode == WorkerExit.ContainerFull)
            {
                throw new WorkerFailedException(
                    "The query was stopped because the silo's container was running out of memory. Build smaller values, run fewer "
                    + $"queries at once ({ClusterSqlOptions.SectionName}:{nameof(ClusterSqlOptions.Queries)}), or raise the memory limit.",
                    e);
            }

            throw new WorkerFailedException(
                $"The query ended its worker process (exit code {_process.ExitCode}), most likely for lack of memory on the silo's "
                    + $"machine. Other queries and the silo keep running.",
                e);
        }
        finally
        {
            _files?.Release();
        }
    }

    public void Dispose()
    {
        Kill();
        _process.WaitForExit();
        _process.Dispose();
        _files?.Dispose();
        Disk.DeleteFolder(Folder);
    }

    private void Kill() => _process.Kill();

    /// <summary>The <c>dotnet</c> that this silo runs on, or that of the PATH when the silo brings its own runtime.</summary>
    private static string DotnetHost()
    {
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";

        // <root>/shared/Microsoft.NETCore.App/<version>/
        var own = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(own) ? own : name;
    }
}
