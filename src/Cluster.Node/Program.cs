using Cluster;
using Cluster.Node;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Runtime;

NodeCulture.Choose();
if (NodeConfiguration.Explain(args) is { } explanation)
{
    await Console.Error.WriteLineAsync(explanation);
    return 2;
}

// The settings are next to the executable, regardless of the working directory.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddServiceDefaults();
builder.UseOrleans(silo => silo.AddCluster().AddOnnxModels().AddS3Stores().AddAzureStores().AddDashboard());
DashboardCounters.Defer(builder.Services);

// Orleans' dashboard counts this cache every second by walking through all its buckets: with the default of a million, that takes 1% of a
// processor.
builder.Services.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = 100_000);

// A stopping silo first hands over its grains. It must finish before its supervisor kills it, after about 30 s.
builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(25));

await using var app = builder.Build();
app.MapDefaultEndpoints();
app.MapMetrics();

// A RequestDelegate: for any other handler, ASP.NET Core compiles its parameter binding while the silo starts.
app.MapGet("/", context => Results.Redirect("/health").ExecuteAsync(context));
try
{
    await app.StartAsync();
}
catch (Exception e)
    when (e is OperationCanceledException or OrleansLifecycleCanceledException && app.Lifetime.ApplicationStopping.IsCancellationRequested)
{
    await Console.Out.WriteLineAsync("This silo was stopped before it had joined the cluster.");
    await LeaveAsync();
    return 0;
}
catch (IOException e) when (e.InnerException is AddressInUseException)
{
    // The HTTP server starts last, so the silo has already joined.
    await LeaveAsync();
    await Console.Error.WriteLineAsync($"{e.Message} Stop the program that uses it, or set ASPNETCORE_URLS to a free address.");
    return 1;
}
catch (ClusterException e)
{
    // Print only the message, because a stack trace would obscure its remedy. The log has both.
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}

await app.WaitForShutdownAsync();

// Nonzero if the silo stopped for a restore and must be restarted.
return Environment.ExitCode;

async Task LeaveAsync()
{
    try
    {
        await app.StopAsync();
    }
    catch (InvalidOperationException)
    {
        // Orleans cannot stop a silo that has not finished starting. If it is already a member, the others detect it as crashed.
    }
}
