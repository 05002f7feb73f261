using Cluster.Learning.Protocol;
using Orleans.Concurrency;

namespace Cluster.Learning.Running;

/// <summary>Asks all silos for their trainings.</summary>
[StatelessWorker(1), Reentrant]
[GrainType("traininglist")]
internal sealed class TrainingListGrain(LearningServices services) : Grain, ITrainingListGrain
{
    public async Task<IReadOnlyList<TrainingStatus>> ListAsync(CancellationToken cancellationToken)
    {
        var all = await Task.WhenAll(services.Hosts.Active.Select(ListAsync));
        // A training that another silo resumed is listed twice.
        return
        [
            .. all.SelectMany(trainings => trainings).OrderByDescending(training => training.Started).DistinctBy(training => training.Id),
        ];
    }

    private async Task<IReadOnlyList<TrainingStatus>> ListAsync(SiloAddress silo)
    {
        try
        {
            return await services.Hosts.At(silo).ListTrainingsAsync();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            // Omit the trainings of a silo that is leaving.
            return [];
        }
    }
}
