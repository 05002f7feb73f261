using Cluster.Messaging;
using Cluster.Transactions.Calling;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Receives protocol requests for a grain that is a participant.</summary>
internal sealed class TransactionParticipantExtension(IGrainContext grain, PeerSender answers) : ITransactionParticipantExtension
{
    public Task WakeAsync()
    {
        grain.GetComponent<ParticipantHost>()?.Wake();
        return Task.CompletedTask;
    }

    public Task PingAsync() => Task.CompletedTask;

    public Task DeliverAsync(string route, ParticipantCall[] calls)
    {
        if (grain.GetComponent<ParticipantHost>() is not { } host)
        {
            foreach (var call in calls.Where(call => call.Kind == ParticipantCallKind.Operate))
                Refuse(route, call);
            return Task.CompletedTask;
        }

        // Runs off the grain scheduler, because the host is thread-safe and must not wait for grain code.
        HostWork.Queue((Host: host, Route: route, Calls: calls), static delivery =>
        {
            foreach (var call in delivery.Calls)
                delivery.Host.Receive(delivery.Route, call);
        });
        return Task.CompletedTask;
    }

    private void Refuse(string route, ParticipantCall call) => answers.Send(new Address(route, call.Asker), new ParticipantAnswer
    {
        Participant = call.Participant,
        Transaction = call.Transaction,
        Operation = call.Number,
        Refusal = $"The grain {grain.GrainId} has no transactional state: "
            + $"its class {grain.GrainInstance?.GetType()} takes none in its constructor.",
        Asker = call.Asker,
    });
}
