using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;

namespace Cluster.Testing;

/// <summary>A silo or a client that reads no environment, leaves Ctrl+C to the test runner, and never ends the process.</summary>
internal sealed class TestHost : IHostLifetime, IFatalErrorHandler
{
    private readonly IHost _host;
    private readonly Lazy<Task> _ending;
    private readonly Action<string?, Exception?> _failed;

    public TestHost(
        IEnumerable<KeyValuePair<string, string?>> settings, Action<HostApplicationBuilder> configure, Action<string?, Exception?> failed)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings);
        configure(builder);
        builder.Services.AddSingleton<IHostLifetime>(this).AddSingleton<IFatalErrorHandler>(this);
        (_host, _failed) = (builder.Build(), failed);
        _ending = new(() => Task.Run(EndAsync));
    }

    public IServiceProvider Services => _host.Services;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _host.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Stops the host immediately, without a handover.</summary>
    public Task KillAsync() => _ending.Value;

    bool IFatalErrorHandler.IsUnexpected(Exception exception) => true;

    void IFatalErrorHandler.OnFatalException(object? sender, string? context, Exception? exception)
    {
        // Fatal errors are expected during a kill: the silo sees itself declared dead, and its loops fail.
        if (_ending.IsValueCreated)
            return;
        _failed(context, exception);
        _ = KillAsync();
    }

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task EndAsync()
    {
        try
        {
            await _host.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        }
        catch (Exception e) when (IsCancellation(e))
        {
            // Expected, because the token was already canceled.
        }
        finally
        {
            await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
        }
    }

    private static bool IsCancellation(Exception failure) =>
        failure is OperationCanceledException || (failure is AggregateException several && several.InnerExceptions.All(IsCancellation));
}
