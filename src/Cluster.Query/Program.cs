using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Query;
using Cluster.Sql.Protocol;

if (args is not [var spillFolder])
{
    await Console.Error.WriteLineAsync("Silos start this program by themselves when they get an SQL query; see docs/data/sql.md.");
    return 2;
}

LongPaths.Allow();
Database.Prepare();
using var input = Console.OpenStandardInput();
using var output = Console.OpenStandardOutput();
using var requests = new BlockingCollection<WorkerFrame>();

// Standard output is reserved for protocol frames.
Console.SetOut(Console.Error);
MemoryShortage.EndThisProcessFirst();
MemoryShortage.WatchContainer();

// An unhandled exception terminates the process, which the silo detects immediately.
new Thread(AnswerRequests) { IsBackground = true, Name = "query" }.Start();
try
{
    // Keep reading during a query, because the end of input signals that the silo has exited or crashed.
    while (true)
        requests.Add(WorkerFrame.Read(input));
}
catch (EndOfStreamException)
{
    SpillFolder.Delete(spillFolder);

    // Returning would wait for DuckDB's threads.
    using var self = Process.GetCurrentProcess();
    self.Kill();
    return 0;
}

void AnswerRequests()
{
    while (true)
    {
        AnswerNext();
        Database.Prepare();
    }
}

// A separate method, so that an idle worker does not keep its last result alive.
void AnswerNext()
{
    var request = WorkerRequest.Read(requests.Take().Content);
    StoreFiles.BeginQuery(request, frame =>
    {
        frame.Write(output);
        return requests.Take();
    });
    var answer =
        MemoryShortage.Watched(() => request.IsScript ? ScriptRun.Answer(request, spillFolder) : QueryRun.Answer(request, spillFolder));

    // Windows would not let anyone delete or rename the query's folder while it is the current one.
    Environment.CurrentDirectory = Path.GetPathRoot(spillFolder)!;
    StoreFiles.Show(answer).Write(output);
}
