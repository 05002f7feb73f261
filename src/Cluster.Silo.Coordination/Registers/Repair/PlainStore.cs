using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Repair;

/// <summary>A store that holds all its states itself, with no strong replica beneath it.</summary>
/// <param name="empty">The initial state of a register.</param>
internal sealed class PlainStore<T>(T empty) : ConvergentStore<T>(empty)
    where T : class, IConvergent<T>;
