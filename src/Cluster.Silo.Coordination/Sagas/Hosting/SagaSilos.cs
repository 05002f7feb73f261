using System.Collections.Concurrent;
using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Finds the sagas and outbox handlers of the other silos. A silo's code never changes, so its answers are kept.</summary>
internal sealed class SagaSilos(SiloCalls<ISagaHost> silos, ILocalSiloDetails local, SagaCatalog catalog)
{
    private static readonly CallRetries Once = new() { MaxAttempts = 1 };

    private readonly ConcurrentDictionary<(SiloAddress Silo, Type Topic), object> _answers = new();

    /// <summary>Lists the kinds of all silos that answer, each with the steps of its latest version.</summary>
    public async Task<IReadOnlyList<SagaKind>> ListKindsAsync(CancellationToken cancellationToken) =>
    [
        .. (await AskForKindsAsync(cancellationToken)).Answers.SelectMany(silo => silo.Answer).Concat(catalog.Kinds)
            .GroupBy(kind => kind.Name).OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => same.MaxBy(kind => kind.Versions[^1])! with
            {
                Versions = [.. same.SelectMany(kind => kind.Versions).Distinct().Order()],
            }),
    ];

    /// <summary>Picks another silo that has a kind of saga, in any version by default. Also names the silent silos.</summary>
    public async Task<(SiloAddress? Silo, string? Silent)> FindAsync(string kind, int? version, CancellationToken cancellationToken)
    {
        var (answers, silent) = await AskForKindsAsync(cancellationToken);
        return (answers.Where(silo => silo.Answer.Any(Matches)).Select(silo => silo.Silo).Shuffle().FirstOrDefault(), silent);

        bool Matches(SagaKind other) => other.Name == kind && (version is not { } number || other.Versions.Contains(number));
    }

    /// <summary>Asks for the handlers of a message. Its type is null if this silo cannot read it.</summary>
    public Task<(List<(SiloAddress Silo, HandlerOffer Answer)> Answers, string? Silent)> FindHandlersAsync(
        Type? type, byte[] content, CancellationToken cancellationToken) =>
        AskAsync(type, host => host.FindHandlersAsync(content), cancellationToken);

    /// <inheritdoc cref="ISagaShardGrain.FlushAsync"/>
    public Task FlushAsync(CancellationToken cancellationToken)
    {
        return Task.WhenAll(silos.Active.Select(silo => silos.AskAsync(silo, CallAsync, Once, cancellationToken)));

        static async Task<bool> CallAsync(ISagaHost host)
        {
            await host.FlushAsync();
            return true;
        }
    }

    /// <summary>Runs a handler on another silo, and stops waiting if that silo dies.</summary>
    public async Task HandleAsync(SiloAddress silo, string handler, byte[] content, string key, CancellationToken cancellationToken)
    {
        if (await silos.AskAsync(silo, CallAsync, Once, cancellationToken) is null)
            throw new OutcomeUnknownException($"Its silo {silo} did not answer.");

        async Task<bool> CallAsync(ISagaHost host)
        {
            await host.HandleAsync(handler, content, key);
            return true;
        }
    }

    private Task<(List<(SiloAddress Silo, IReadOnlyList<SagaKind> Answer)> Answers, string? Silent)> AskForKindsAsync(
        CancellationToken cancellationToken) =>
        AskAsync<IReadOnlyList<SagaKind>>(typeof(SagaSilos), async host => await host.ListKindsAsync(), cancellationToken);

    private async Task<(List<(SiloAddress Silo, T Answer)> Answers, string? Silent)> AskAsync<T>(
        Type? topic, Func<ISagaHost, Task<T?>> ask, CancellationToken cancellationToken)
        where T : class
    {
        var others = silos.ActiveMembers.Where(member => !member.SiloAddress.Equals(local.SiloAddress)).ToList();
        var replies = others.Zip(await Task.WhenAll(others.Select(member => AskOneAsync(member.SiloAddress)))).ToList();
        var silent = string.Join(", ", replies.Where(reply => reply.Second is null).Select(reply => reply.First.Name));
        var answers = replies.Where(reply => reply.Second?.Value is not null)
            .Select(reply => (reply.First.SiloAddress, reply.Second!.Value.Value!));
        return (answers.ToList(), silent.Length > 0 ? silent : null);

        async Task<Reply<T?>?> AskOneAsync(SiloAddress silo)
        {
            if (topic is not null && _answers.TryGetValue((silo, topic), out var known))
                return new Reply<T?>((T)known);
            var reply = await silos.AskAsync(silo, ask, Once, cancellationToken);
            if (topic is not null && reply?.Value is { } answer)
                _answers[(silo, topic)] = answer;
            foreach (var gone in _answers.Keys.Where(key => !silos.IsActive(key.Silo)))
                _answers.TryRemove(gone, out _);
            return reply;
        }
    }
}
