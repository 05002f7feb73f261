using System.Text;
using Cluster.Shared;

namespace Cluster.LocalHosting.Terminal;

/// <summary>Sets up the output of an AppHost.</summary>
internal static class StandardOutput
{
    /// <summary>Names the file for all output. Windows cannot redirect a process that it also detaches from the caller's handles.</summary>
    public const string FileVariable = "CLUSTER_OUTPUT_FILE";

    public static bool IsFile { get; private set; }

    public static void Prepare()
    {
        Utf8Console.Use();
        if (Environment.GetEnvironmentVariable(FileVariable) is not { Length: > 0 } path)
            return;

        Environment.SetEnvironmentVariable(FileVariable, null);
        var file = new FileStream(Disk.OpenShared(path, FileMode.Create, FileAccess.Write), FileAccess.Write);
        var output = TextWriter.Synchronized(new StreamWriter(file, new UTF8Encoding(false)) { AutoFlush = true });
        Console.SetOut(output);
        Console.SetError(output);
        AppDomain.CurrentDomain.UnhandledException += (_, failure) => output.WriteLine(failure.ExceptionObject);
        IsFile = true;
    }
}
