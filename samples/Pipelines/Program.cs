// Spark's introductory word count, on this folder's cluster: prints the most frequent words in a file, folder or glob.
using Cluster;
using Cluster.Data;

await using var cluster = await ClusterClient.ConnectAsync();

var top = await cluster.Data.ReadText(Path.GetFullPath(args[0]))
    .SelectMany(line => line.Words()).CountByKey()
    .TopAsync(10);

foreach (var (word, count) in top)
    Console.WriteLine($"{count,8:N0} {word}");
