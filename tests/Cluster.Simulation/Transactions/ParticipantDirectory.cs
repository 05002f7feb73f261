using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Transactions;

/// <summary>
/// Maps participants to silos. Like the real directory, it is eventually consistent: for a while after a move, some lookups return the old
/// silo.
/// </summary>
internal sealed class ParticipantDirectory(World world)
{
    private readonly Dictionary<string, (SimulatedNode Now, SimulatedNode Before, TimeSpan Until)> _places = [];

    public IReadOnlyCollection<string> Participants => _places.Keys;

    public SimulatedNode Current(string participant) => _places[participant].Now;

    /// <summary>Looks up a participant's silo. The result may be stale.</summary>
    public SimulatedNode Locate(string participant)
    {
        var (now, before, until) = _places[participant];
        return world.Now < until && world.Random.Chance(0.5) ? before : now;
    }

    public void Move(string participant, SimulatedNode to, TimeSpan lag)
    {
        world.Trace($"{participant} moves to {to}");
        var before = _places.TryGetValue(participant, out var place) ? place.Now : to;
        _places[participant] = (to, before, world.Now + lag);
    }
}
