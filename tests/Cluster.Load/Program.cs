using System.Globalization;
using Cluster.Load;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// A client process for fault tests. The environment configures the cluster, and the arguments select the workload:
//   locks --client N --names N --workers N --resource PORT --history FILE
//   hold  --name NAME
//   race  FOLDER NAMES PROCESSES (shared-memory locks only)
// For a provider other than the cluster, locks and hold also take: --provider NAME --at WHERE --lease TIME
if (args is ["race", var folder, var names, var processes])
{
    await LockRace.RunAsync(folder, int.Parse(names, CultureInfo.InvariantCulture), int.Parse(processes, CultureInfo.InvariantCulture));
    return 0;
}

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.ClearProviders();
builder.Services.AddLockProvider(builder.Configuration);
switch (args)
{
    case ["locks", ..]:
        builder.Services.AddSingleton(builder.Configuration.Get<LockLoadOptions>()!);
        builder.Services.AddHostedService<LockLoad>();
        break;
    case ["hold", ..]:
        builder.Services.AddSingleton(builder.Configuration.Get<LockHoldOptions>()!);
        builder.Services.AddHostedService<LockHold>();
        break;
    default:
        await Console.Error.WriteLineAsync("The only loads are 'locks', 'hold' and 'race'.");
        return 2;
}

await builder.Build().RunAsync();
return 0;
