using System.CommandLine;
using Cluster.Cli.Learning;
using Cluster.Cli.Locks;
using Cluster.Cli.Registers;
using Cluster.Cli.Sagas;
using Cluster.Cli.Transactions;

namespace Cluster.Cli;

/// <summary>The commands that only hold subcommands.</summary>
internal static class CommandGroups
{
    public static Command Learning() => new(
        "learning", "Trains models on tables in CSV and Parquet files, as scikit-learn does, and serves them.")
    {
        new FitCommand(),
        new KMeansCommand(),
        new PcaCommand(),
        new ModelsCommand(),
        new PublishCommand(),
        new PredictCommand(),
        new ScoreCommand(),
        new UseVersionCommand(),
        new DeleteModelCommand(),
    };

    public static Command Locks() => new("lock", "Runs commands under locks, and shows and breaks locks.")
    {
        new LockRunCommand(),
        new LockListCommand(),
        new LockShowCommand(),
        new LockBreakCommand(),
        new LockBreaksCommand(),
    };

    public static Command Registers() => new("register", "Reads, writes and watches replicated registers.")
    {
        new RegisterGetCommand(),
        new RegisterSetCommand(),
        new RegisterCasCommand(),
        new RegisterDeleteCommand(),
        new RegisterHoldCommand(),
        new RegisterWatchCommand(),
        new RegisterWatchPrefixCommand(),
        new RegisterListCommand(),
        new RegisterShowCommand(),
        new RegisterAdviseCommand(),
    };

    public static Command Transactions() => new("tx", "Shows transactions and resolves those in doubt.")
    {
        new TransactionListCommand(),
        new TransactionShowCommand(),
        new TransactionResolveCommand(),
    };

    public static Command Sagas() => new("saga", "Starts, watches and repairs sagas.")
    {
        new SagaListCommand(),
        new SagaShowCommand(),
        new SagaHistoryCommand(),
        new SagaKindsCommand(),
        new SagaStartCommand(),
        new SagaWatchCommand(),
        new SagaSignalCommand(),
        SagaInterveneCommand.Retry(),
        SagaInterveneCommand.Skip(),
        SagaInterveneCommand.Cancel(),
        SagaInterveneCommand.Terminate(),
        new SagaPurgeCommand(),
    };
}
