using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;

namespace Cluster.TestKit.Silos;

/// <summary>Reads registers through one silo, and reports if reads fail for ten seconds while the silo claims to be healthy.</summary>
internal sealed class HealthProbe(Uri url, IPEndPoint gateway, IReadOnlyDictionary<string, string?> settings)
{
    /// <summary>A machine that stalls for ten seconds fails one call, not several in a row.</summary>
    private const int MinFailures = 3;

    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private static readonly string[] Names = [.. Enumerable.Range(0, 16).Select(number => $"health-probe/{number}")];

    public async Task RunAsync(Action<string> report, CancellationToken ended)
    {
        IHost? client = null;
        var (outage, failures) = (new Stopwatch(), 0);
        try
        {
            while (true)
            {
                await Task.Delay(Interval, ended);
                if (!await IsHealthyAsync(ended))
                {
                    failures = 0;
                    continue;
                }

                if (failures == 0)
                    outage.Restart();

                var healthyFor = outage.Elapsed;
                try
                {
                    client ??= await ConnectAsync(ended);
                    await client.Services.GetRequiredService<ClusterClient>().Registers.ReadManyAsync<int>(Names, cancellationToken: ended);
                    failures = 0;
                }
                catch (Exception failure) when (!ended.IsCancellationRequested)
                {
                    if (++failures > MinFailures && healthyFor >= MaxOutage)
                    {
                        report($"was Healthy while calls through it failed for {healthyFor.TotalSeconds:0} s: {failure.Message}");
                        failures = 0;
                    }
                }
            }
        }
        catch (Exception) when (ended.IsCancellationRequested)
        {
            // Orleans reports a cancelled start with exceptions of its own.
        }
        finally
        {
            await DisconnectAsync(client);
        }
    }

    private static async Task DisconnectAsync(IHost? client)
    {
        if (client is null)
            return;

        // The only gateway is gone, so a graceful stop can fail. Task.Run gets off the test thread that cancelled the probe.
        using var timeout = new CancellationTokenSource(Interval);
        await Task.Run(() => client.StopAsync(timeout.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Dispose();
    }

    private async Task<IHost> ConnectAsync(CancellationToken ended)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Configuration["Cluster:Registers:Timeout"] = "00:00:02.5";
        builder.Services.AddCluster(builder.Configuration);
        builder.Services.AddSingleton<IGatewayListProvider>(new OneGateway(gateway));
        var host = builder.Build();
        try
        {
            await host.StartAsync(ended);
            return host;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    private async Task<bool> IsHealthyAsync(CancellationToken ended)
    {
        try
        {
            using var response = await Http.GetAsync(new Uri(url, "settled"), ended);
            return response.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return false;
        }
    }
}
