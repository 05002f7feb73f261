using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Query;
using Cluster.Sql.Protocol;

if (args is not [var spillFolder])
{
    await Console.Error.WriteLineAsync("Silos start this program by themselves when they get an SQL query; see docs/sql.md.");
    return 2;
}

Database.Prepare();
using var input = Console.OpenStandardInput();
using var output = Console.OpenStandardOutput();
using var requests = new BlockingCollection<WorkerFrame>();

// Standard output belongs to the frames.
Console.SetOut(Console.Error);
MemoryShortage.EndThisProcessFirst();
MemoryShortage.WatchContainer();

// A fault of this program ends the process: the silo sees that at once.
new Thread(AnswerRequests) { IsBackground = true, Name = "query" }.Start();
try
{
    // Reads on while a query runs: the input ends when the silo does, however it ended.
    while (true)
    {
        requests.Add(WorkerFrame.Read(input));
    }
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

// By itself, so that an idle worker does not hold its last result.
void AnswerNext()
{
    var request = WorkerRequest.Read(requests.Take().Content);
    StoreFiles.BeginQuery(request, frame =>
    {
        frame.Write(output);
        return requests.Take();
    });
    MemoryShortage.Watched(() => request.IsScript ? ScriptRun.Answer(request, spillFolder) : QueryRun.Answer(request, spillFolder))
        .Write(output);
}
