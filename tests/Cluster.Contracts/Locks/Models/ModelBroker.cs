using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>
/// Models what the protocol assumes of a broker: one durable queue with a single active consumer. Connections delay messages but keep their
/// order in each direction. The broker may close a connection while the client still has unread messages.
/// </summary>
internal sealed class ModelBroker
{
    private readonly List<(long Number, TurnMessage Message)> _queue = [];
    private readonly List<ModelConnection> _consumers = [];
    private readonly HashSet<long> _delivered = [];
    private long _published;

    /// <summary>A planted fault: delivers to all consumers in turn, as a queue without a single active consumer does.</summary>
    public bool ServesAll { get; init; }

    /// <summary>A planted fault: a restart loses confirmed messages.</summary>
    public bool Forgets { get; init; }

    public List<ModelConnection> Connections { get; } = [];

    public bool HasMessages => _queue.Count > 0;

    public ModelConnection Connect()
    {
        var connection = new ModelConnection();
        Connections.Add(connection);
        return connection;
    }

    /// <summary>Processes the next request on a connection.</summary>
    public void Serve(ModelConnection connection)
    {
        if (connection.IsCut || !connection.Requests.TryDequeue(out var request))
            return;
        if (request.Close)
            Cut(connection);
        else if (request.Consume)
            _consumers.Add(connection);
        else if (request.Acknowledge is { } tag)
            connection.Unacknowledged.Remove(tag);
        else if (request.Return is { } returned)
            Return(connection, returned);
        else
            Publish(connection, request.Publish!.Value);
        Deliver();
    }

    /// <summary>Closes a connection, as after a heartbeat timeout. Unacknowledged messages are requeued in their original order.</summary>
    public void Cut(ModelConnection connection)
    {
        connection.IsCut = true;
        connection.Requests.Clear();
        _consumers.Remove(connection);
        ReturnAll(connection);
        Deliver();
    }

    /// <summary>
    /// Simulates a network partition under a quorum queue. The next consumer becomes active, and the previous one moves to the end of the
    /// line without being notified.
    /// </summary>
    public void ServeTheNext()
    {
        if (_consumers.Count == 0)
            return;
        var former = _consumers[0];
        _consumers.RemoveAt(0);
        _consumers.Add(former);
        ReturnAll(former);
        Deliver();
    }

    public bool Serves(ModelConnection connection) => _consumers.Count > 0 && _consumers[0] == connection;

    public void Restart()
    {
        foreach (var connection in Connections.Where(connection => !connection.IsCut).ToList())
            Cut(connection);
        _queue.RemoveAll(entry => Forgets || entry.Message.Kind != TurnMessageKind.Token);
    }

    private void Return(ModelConnection connection, ulong tag)
    {
        // The message may already have been requeued.
        if (!connection.Unacknowledged.Remove(tag, out var entry))
            return;
        _queue.Add(entry);
        _queue.Sort((one, other) => one.Number.CompareTo(other.Number));
    }

    private void ReturnAll(ModelConnection connection)
    {
        _queue.AddRange(connection.Unacknowledged.Values);
        _queue.Sort((one, other) => one.Number.CompareTo(other.Number));
        connection.Unacknowledged.Clear();
    }

    private void Publish(ModelConnection connection, TurnMessage message)
    {
        _queue.Add((++_published, message));
        connection.Answers.Enqueue(null);
    }

    private void Deliver()
    {
        if (_consumers.Count == 0)
            return;
        foreach (var entry in _queue)
        {
            var consumer = ServesAll ? _consumers[(int)(entry.Number % _consumers.Count)] : _consumers[0];
            consumer.Unacknowledged.Add(++consumer.Delivered, entry);
            consumer.Answers.Enqueue((entry.Message, consumer.Delivered, !_delivered.Add(entry.Number)));
        }

        _queue.Clear();
    }
}
