using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>
/// A silo of an earlier release whose sagas have the same step names. It claims a saga that it considers unfinished, which drops the fields
/// that it does not know, and then crashes.
/// </summary>
internal sealed class OldSiloProcess(SagaWorld world, SimulatedNode node) : ISimulatedProcess
{
    public void TakeOver()
    {
        var saga = world.World.Random.Pick(world.Sagas);
        var key = $"saga/{saga.Number}";
        world.Store.Read(node, key, (value, eTag) =>
        {
            // Release 0.3.0 removes one extra step before it compares the names.
            if (value is SagaRecord { Parent: not null, IsSettled: false } child && child.Steps.Count <= saga.Plan.Steps.Count + 1)
                throw new SimulationFailedException($"an old silo would drop the parent of saga {saga.Number}");

            if (value is not SagaRecord { State: not (SagaState.Completed or SagaState.Compensated) } record
                || !record.Steps.Select(step => step.Name).SequenceEqual(saga.Plan.Steps.Select(step => step.Name)))
            {
                return;
            }
            if (record.State == SagaState.Terminated)
                throw new SimulationFailedException($"an old silo drives saga {saga.Number}, which is terminated");
            var claim = record with
            {
                Steps = [.. record.Steps.Select(step => step with { Kind = default, DueAt = null, Signal = null, HasTimedOut = false })],
                Stamp = new WriteStamp(world.World.Random.NextGuid(), 1),
            };
            world.Store.Write(node, key, claim, eTag, _ => { }, () => { }, () => { });
        }, () => { });
    }

    public void Receive(SimulatedNode from, object message) => throw new SimulationFailedException("an old silo got a message");
}
