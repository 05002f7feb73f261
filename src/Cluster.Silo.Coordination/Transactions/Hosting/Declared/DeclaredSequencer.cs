using Cluster.Transactions.Declared;
using Orleans.Concurrency;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Orders declared transactions. The grain is also the participant that stores their results, so both roles share a silo and fail together.
/// </summary>
[Reentrant]
[GrainType("declaredsequencer")]
internal sealed class DeclaredSequencer : Grain, IDeclaredSequencer, IStateBorrower
{
    private readonly SequencerServices _services;
    private readonly SequencerHost _host;

    public DeclaredSequencer(SequencerServices services, GrainParticipants participants, IGrainContextAccessor contexts)
    {
        var participant = participants.Of(contexts.GrainContext);
        participant.Declare(Protocol.DeclaredResults.Item);
        participant.Declare(Protocol.BatchLoans.Item);
        (_services, _host) = (services, new SequencerHost(participant.Name, services));
        services.Add(_host);
    }

    // Runs off the grain scheduler, because the host is thread-safe and runs user code.
    public Task SubmitAsync(string route, DeclaredSubmission submission) => Task.Run(() => _host.Submit(route, submission));

    public Task RecallAsync(long startedAt) => Task.Run(() => _host.Recall(startedAt));

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _host.Dispose();
        _services.Remove(_host);
        return Task.CompletedTask;
    }
}
