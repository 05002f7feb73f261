using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Planning;

/// <summary>The driver's view of one silo, with the pending orders for it.</summary>
internal sealed class TrackedHost(string key, string name, int workers, int shuffles)
{
    private readonly Dictionary<TaskId, long> _knownOutputs = [];
    private List<TaskAttempt> _start = [];
    private List<TaskOutput> _outputs = [];
    private List<TaskAttempt> _stop = [];
    private TaskAttempt? _commit;

    public string Key { get; } = key;

    public string Name { get; } = name;

    /// <summary>The limit on assigned map tasks. Each worker has one extra queued, so that it never waits for the driver.</summary>
    public int MapSlots { get; } = workers * 2;

    /// <summary>
    /// The limit on assigned reduce tasks per shuffle. Shuffles do not share slots, because a later shuffle's tasks may wait for a lost
    /// task of an earlier one.
    /// </summary>
    public int ReduceSlots { get; } = workers;

    public int Maps { get; set; }

    /// <summary>The number of running reduce tasks for each shuffle.</summary>
    public int[] Reduces { get; } = new int[shuffles];

    public void Start(TaskAttempt attempt) => _start.Add(attempt);

    public void Stop(TaskAttempt attempt) => _stop.Add(attempt);

    public void Commit(TaskAttempt attempt) => _commit = attempt;

    /// <summary>Queues an output's location for the silo, unless it was already sent.</summary>
    public void AnnounceOutput(TrackedTask task)
    {
        if (_knownOutputs.GetValueOrDefault(task.Id) != task.Attempt)
        {
            _knownOutputs[task.Id] = task.Attempt;
            _outputs.Add(new TaskOutput(task.CurrentAttempt, task.Host!));
        }
    }

    /// <summary>Dequeues the pending orders, or returns null if there are none. The caller must ensure their delivery.</summary>
    public Orders? TakeOrders()
    {
        var hasTaskOrders = _start.Count > 0 || _outputs.Count > 0 || _stop.Count > 0;
        if (!hasTaskOrders && _commit is null)
            return null;

        var orders = new Orders(_start, _outputs, _stop, _commit);
        _start = [];
        _outputs = [];
        _stop = [];
        _commit = null;
        return orders;
    }
}
