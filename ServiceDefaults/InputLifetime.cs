using Microsoft.Extensions.Hosting;

namespace Cluster.ServiceDefaults;

/// <summary>Stops the host when standard input closes. The local engine stops a program this way where it cannot send SIGTERM.</summary>
internal sealed class InputLifetime(IHostApplicationLifetime lifetime) : IHostedService
{
    public const string Variable = "CLUSTER_STOP_WITH_INPUT";

    public Task StartAsync(CancellationToken cancellationToken)
    {
        new Thread(Wait) { IsBackground = true }.Start();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Wait()
    {
        using var input = Console.OpenStandardInput();
        input.CopyTo(Stream.Null);
        lifetime.StopApplication();
    }
}
