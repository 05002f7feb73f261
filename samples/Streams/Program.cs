// Shows the most frequent words in a growing file. Append to the file while this runs. Ctrl+C stops the stream, and the next run resumes
// it. Without a file, runs Shop.cs instead: state, timers, a join, a top 3 and continuous SQL.
using System.Runtime.InteropServices;
using Cluster;
using Cluster.Data;
using Cluster.Streams;

await using var cluster = await ClusterClient.ConnectAsync();

if (args.Length == 0)
{
    await Streams.Shop.RunAsync(cluster);
    return;
}

using var stopping = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);

var text = Path.GetFullPath(args[0]);
var stream = await cluster.Streams.From(new TextFiles(text))
    .SelectMany(line => line.Words()).CountByKey()
    .ToView("sample_words")
    .StartAsync("sample-words");

for (long seen = -1; !stopping.IsCancellationRequested; await Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(1), stopping.Token)))
{
    var status = await stream.GetStatusAsync();
    if (status.Events != seen)
    {
        // With stale, the query also answers while the stream is still reading a large file.
        var top = await cluster.Sql.QueryAsync<(string Word, long Count)>(
            $"SELECT key, value FROM stale.sample_words ORDER BY value DESC, key LIMIT 5");
        Console.WriteLine($"{status.Events,8:N0} lines: {string.Join(", ", top.Select(word => $"{word.Word} {word.Count:N0}"))}");
        seen = status.Events;
    }
}

await stream.StopAsync();

void Stop(PosixSignalContext signal)
{
    signal.Cancel = true; // keep the process alive until the stream has stopped
    stopping.Cancel();
}
