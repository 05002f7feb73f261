// A minimal client: connects to this folder's cluster and counts the words in the given files.
using Cluster;
using Cluster.Data;

await using var cluster = await ClusterClient.ConnectAsync();

var result = await cluster.Data.WordCountAsync(new WordCountOptions { Paths = [.. args.Select(Path.GetFullPath)], FoldCase = true });
foreach (var (word, count) in result.Top)
    Console.WriteLine($"{count,8:N0} {word}");
