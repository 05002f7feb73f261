using System.CommandLine;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga</c>: the cluster's sagas.</summary>
internal sealed class SagaCommand : Command
{
    public SagaCommand() : base("saga", "Starts, watches and repairs sagas.")
    {
        Add(new SagaListCommand());
        Add(new SagaShowCommand());
        Add(new SagaHistoryCommand());
        Add(new SagaKindsCommand());
        Add(new SagaStartCommand());
        Add(new SagaWatchCommand());
        Add(new SagaSignalCommand());
        Add(SagaInterveneCommand.Retry());
        Add(SagaInterveneCommand.Skip());
        Add(SagaInterveneCommand.Cancel());
        Add(SagaInterveneCommand.Terminate());
        Add(new SagaPurgeCommand());
    }
}
