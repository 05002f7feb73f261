using System.Security.Authentication;
using System.Text.RegularExpressions;
using Cluster.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Silo.Security;

/// <summary>
/// Exits with a one-line explanation when the other silos reject this silo's connections. Otherwise Orleans would retry for minutes, or be
/// voted dead, and fail with stack traces that do not mention the certificate. Those traces are lowered to Debug.
/// </summary>
internal sealed partial class RefusedSilo(
    IFatalErrorHandler otherwise, TlsConnections tls, JoiningLog log, ILocalSiloDetails local, TimeProvider time)
    : IFatalErrorHandler, ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>A single refusal proves nothing, because a stopping silo also closes its connections.</summary>
    private static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Once this silo has joined, a refusal indicates a problem with the other silo.</summary>
    private volatile bool _isMember;

    private bool IsRefused => !_isMember && !tls.WasAccepted && tls.Refusal is not null;

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(RefusedSilo), ServiceLifecycleStage.RuntimeInitialize, cancellation =>
        {
            log.IsRepetition = IsAboutRefusals;
            _ = WatchAsync();
            return Task.CompletedTask;
        });
        lifecycle.Subscribe(nameof(RefusedSilo), ServiceLifecycleStage.Active, _ =>
        {
            _isMember = true;
            log.IsRepetition = null;
            return Task.CompletedTask;
        });
    }

    public bool IsUnexpected(Exception exception) => otherwise.IsUnexpected(exception);

    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        if (!IsRefused)
        {
            otherwise.OnFatalException(sender, context, exception);
            return;
        }

        Console.Error.WriteLine($"This silo cannot join: no silo of the cluster accepts its connections. {tls.Refusal}");
        Environment.Exit(1);
    }

    /// <summary>A silo's address as Orleans logs it, S127.0.0.1:11111:157017872, or the other end of a connection.</summary>
    [GeneratedRegex(@"(?:\bS|\bRemote: )((?:[0-9.]+|\[[^\]]+\]):[0-9]+)")]
    private static partial Regex Silo { get; }

    /// <summary>
    /// Whether a log entry mentions only peers that close this silo's connections during the handshake. <see cref="TlsConnections"/>
    /// already logs those failures.
    /// </summary>
    private bool IsAboutRefusals(string entry)
    {
        if (_isMember || tls.WasAccepted)
            return false;

        // A silo that connects to this one refuses its certificate too. Orleans logs that without an address.
        if (entry.Contains(nameof(AuthenticationException), StringComparison.Ordinal) && !Silo.IsMatch(entry))
            return true;

        var self = local.SiloAddress.Endpoint.ToString();
        var others = Silo.Matches(entry).Select(match => match.Groups[1].Value).Where(silo => silo != self).ToList();
        return others.Count > 0 && others.TrueForAll(tls.IsUnanswered);
    }

    private async Task WatchAsync()
    {
        var refusedFor = TimeSpan.Zero;
        var period = TimeSpan.FromSeconds(1);
        while (!_isMember && !tls.WasAccepted && refusedFor < RefusalTimeout)
        {
            await Task.Delay(period, time).ConfigureAwait(false);
            refusedFor = tls.Refusal is null ? TimeSpan.Zero : refusedFor + period;
        }

        if (IsRefused)
            OnFatalException(this, null, null);
    }
}

internal static class RefusedSiloServices
{
    /// <summary>Decorates the fatal error handler and the logger factory.</summary>
    public static void AddRefusedSilo(this IServiceCollection services)
    {
        // A handler or logger factory that the application constructs itself is left unchanged.
        if (Find(services, typeof(IFatalErrorHandler)) is not { } errors || Find(services, typeof(ILoggerFactory)) is not { } loggers)
            return;

        PutBefore<IFatalErrorHandler, RefusedSilo>(services, errors);
        PutBefore<ILoggerFactory, JoiningLog>(services, loggers);
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<RefusedSilo>());
    }

    private static ServiceDescriptor? Find(IServiceCollection services, Type type) =>
        services.LastOrDefault(
            service => service.ServiceType == type && !service.IsKeyedService) is { ImplementationType: not null } registered
            ? registered
            : null;

    /// <summary>Registers a decorator. The container still creates the original, as a keyed service.</summary>
    private static void PutBefore<TService, TOwn>(IServiceCollection services, ServiceDescriptor original)
        where TService : class
        where TOwn : class, TService
    {
        services.Remove(original);
        services.Add(new ServiceDescriptor(typeof(TService), typeof(TOwn), original.ImplementationType!, ServiceLifetime.Singleton));
        services.AddSingleton(
            provider => ActivatorUtilities.CreateInstance<TOwn>(provider, provider.GetRequiredKeyedService<TService>(typeof(TOwn))));
        services.AddSingleton<TService>(provider => provider.GetRequiredService<TOwn>());
    }
}
