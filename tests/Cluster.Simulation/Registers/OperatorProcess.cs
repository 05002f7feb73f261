using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>
/// Changes the configuration by compare-and-swap, and completes or abandons unfinished changes. Two operators run concurrently. If the
/// configuration record is lost, an operator recovers it from the silos' copies.
/// </summary>
internal sealed class OperatorProcess : ISimulatedProcess
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(150);
    private readonly RegisterWorld _registers;
    private readonly SimulatedNode _node;
    private readonly HashSet<string> _joined = [];
    private readonly Dictionary<string, StandingMessage> _standings = [];
    private long _question;
    private long _outdated;
    private ReplicaConfiguration? _configuration;
    private long _eTag;
    private TimeSpan _since;

    public OperatorProcess(RegisterWorld registers, SimulatedNode node)
    {
        (_registers, _node) = (registers, node);
        Tick();
    }

    private World World => _registers.World;

    public void Receive(SimulatedNode from, object message)
    {
        if (message is StandingMessage standing && standing.Question == _question)
            _standings[from.Name] = standing;
        if (message is OutdatedMessage outdated)
            _outdated = Math.Max(_outdated, outdated.Epoch);
        if (message is not JoinedMessage joined || _configuration is not { IsActive: false } configuration
            || joined.Epoch != configuration.Epoch)
        {
            return;
        }
        _joined.Add(joined.Replica);
        if (_joined.Count >= configuration.Quorum)
            Write(configuration.Activate());
    }

    private void Tick() => _node.After(World.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(40)), () =>
    {
        _registers.Store.Read(_node, RegisterWorld.ConfigurationKey, (value, eTag) =>
        {
            Notice((ReplicaConfiguration?)value, eTag);
            Act();
        }, () => { });
        Tick();
    });

    private void Notice(ReplicaConfiguration? configuration, long eTag)
    {
        if (configuration?.Epoch != _configuration?.Epoch || configuration?.IsActive != _configuration?.IsActive)
        {
            _joined.Clear();
            _since = World.Now;
        }

        // Responses from before the record was lost may be stale.
        if (configuration is null && eTag != _eTag)
            _question++;
        if (configuration is not null || eTag != _eTag)
            _standings.Clear();
        (_configuration, _eTag) = (configuration, eTag);
    }

    /// <summary>Continues from the newest configuration that any silo has saved. Starts over only if all silos report none.</summary>
    private void Restore()
    {
        var kept = _standings.Values.Select(standing => standing.Kept).OfType<ReplicaConfiguration>()
            .OrderBy(configuration => configuration.Epoch).ThenBy(configuration => configuration.IsActive).LastOrDefault();
        var isEverySiloHere = _standings.Count == _registers.Silos.Count;
        if (_registers.Fault == PlantedFault.FoundsWithWhoAnswers && _standings.Count > 0
            && _standings.Values.All(standing => standing.Replica.Epoch == 0))
        {
            Write(ReplicaConfiguration.First([.. _standings.Values.Select(standing => standing.Replica.Member)]) with { Epoch = 10_000 });
        }
        else if (kept is not null
            && ConfigurationRecovery.TryContinue(
                kept, [.. _standings.Values.Select(standing => standing.Replica)], isEverySiloHere, isInMemory: false) is { } continued)
        {
            Write(continued);
        }
        else if (kept is null && isEverySiloHere)
        {
            Write(ReplicaConfiguration.First(_registers.ChooseMembers(3)));
        }
        foreach (var silo in _registers.Silos)
            World.Network.Send(_node, silo, new AskStandingMessage(_question));
    }

    private void Act()
    {
        if (_configuration is null && _registers.LosesMap)
        {
            Restore();
            return;
        }

        if (_configuration is null)
        {
            Write(ReplicaConfiguration.First(_registers.ChooseMembers(3)));
            return;
        }

        // Keep notifying members even after a quorum has caught up, because the others cannot vote until they catch up too.
        foreach (var member in _configuration.Members)
            World.Network.Send(_node, _registers.Silo(member.Name), new JoinMessage(_configuration));

        var isStuck = !_configuration.IsActive && World.Now - _since > MaxWait;
        var wantsChange = _configuration.IsActive
            && (_registers.HasStrangers(_configuration) || World.Random.Chance(_registers.Reconfigurations));
        if ((isStuck && _configuration.SourceEpoch > 0 && World.Random.Chance(0.3)) || wantsChange)
            Write(_configuration.Next(_registers.ChooseMembers(World.Random.Chance(0.3) ? 5 : 3)));
        else if (_configuration.IsActive && _outdated >= _configuration.Epoch)
            Write(_configuration.Next(_configuration.Members));
    }

    private void Write(ReplicaConfiguration configuration) =>
        _registers.Store.Write(
            _node, RegisterWorld.ConfigurationKey, configuration, _eTag, eTag => Notice(configuration, eTag), () => { }, () => { });
}
