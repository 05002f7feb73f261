// A minimal client: connects to this folder's cluster and counts the words in the given files.
using Cluster;
using Cluster.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddCluster(builder.Configuration);
using var host = builder.Build();
await host.StartAsync();

var cluster = host.Services.GetRequiredService<ClusterClient>();
var result = await cluster.Data.WordCountAsync(new WordCountOptions { Paths = [.. args.Select(Path.GetFullPath)], FoldCase = true });
foreach (var (word, count) in result.Top)
{
    Console.WriteLine($"{count,8:N0} {word}");
}

await host.StopAsync();
