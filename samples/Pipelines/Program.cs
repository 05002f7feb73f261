// Spark's introductory word count, on this folder's cluster: prints the most frequent words in a file, folder or glob.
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

var top = await cluster.Data.ReadText(Path.GetFullPath(args[0]))
    .SelectMany(line => line.Words()).CountByKey()
    .TopAsync(10);

foreach (var (word, count) in top)
{
    Console.WriteLine($"{count,8:N0} {word}");
}

await host.StopAsync();
