using System.CommandLine;
using System.Data;
using System.Text.Json;
using Cluster.Cli.Json;
using Cluster.Data;
using Cluster.Learning;
using Cluster.LocalHosting.Control;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Streams;

namespace Cluster.Cli;

/// <summary>Turns failures into a message (or a JSON document) on stderr and an exit code.</summary>
internal sealed class ErrorReporter(TextWriter error, bool json, bool verbose)
{
    /// <summary>Reports a usage error.</summary>
    public int Report(UsageError wrong)
    {
        Write(ExitCode.Usage, wrong.Message, $"{wrong.Question} Run '{wrong.Command} --help' for usage.".TrimStart(), null);
        return ExitCode.Usage;
    }

    /// <summary>Reports a failed command. The parse result is null if parsing failed.</summary>
    public int Report(Exception exception, ParseResult? parsed)
    {
        var (exitCode, message) = Describe(exception);
        Write(exitCode, exception is CommandFailedException ? message : TypedWords.Of(message, parsed), Hint(exception), exception);
        return exitCode;
    }

    private static (int ExitCode, string Message) Describe(Exception exception) => exception switch
    {
        CommandFailedException e => (e.ExitCode, e.Message),
        OperationCanceledException => (ExitCode.Cancelled, "Canceled."),
        ControlException { Status: null } e => (ExitCode.NoCluster, e.Message),
        ControlException e => (ExitCode.Failed, e.Message),
        // The connection's own error is an internal detail, and is in the stack trace.
        ClusterUnreachableException { InnerException: not null } =>
            (ExitCode.NoCluster, "No silo could be reached; nothing was done. See 'cluster status' and 'cluster logs silo'."),
        ClusterUnreachableException e => (ExitCode.NoCluster, e.Message),
        QuorumUnreachableException { MayHaveTakenEffect: true } e => (ExitCode.Unknown, e.Message),
        OutcomeUnknownException e => (ExitCode.Unknown, e.Message),
        JobFailedException e => (ExitCode.Failed, e.Message),
        ClusterException e => (ExitCode.Failed, e.Message),
        ArgumentException e => (ExitCode.Usage, e.Message),
        IOException or UnauthorizedAccessException or InvalidDataException => (ExitCode.Failed, exception.Message),
        // The silos' database is away. Orleans wraps this if a grain was loading its state.
        _ when exception.GetBaseException() is DataException lost => (ExitCode.Failed, lost.Message),
        _ => (ExitCode.Failed,
            $"Unexpected {exception.GetType().Name}: "
            + $"{exception.Message} (run again with {GlobalOptions.VerboseName} for the stack trace, and report it)"),
    };

    private static string Kind(int exitCode) => exitCode switch
    {
        ExitCode.Usage => "usage",
        ExitCode.NoCluster => "no-cluster",
        ExitCode.Unknown => "unknown-outcome",
        ExitCode.LockLost => "lock-lost",
        ExitCode.LockTimeout => "lock-timeout",
        ExitCode.Cancelled => "cancelled",
        _ => "failed",
    };

    /// <summary>Suggests the command that lists items of the missing kind.</summary>
    private static string? Hint(Exception exception) => exception switch
    {
        JobNotFoundException => "Run 'cluster jobs' to list the jobs.",
        SagaNotFoundException => "Run 'cluster saga list' to list the sagas.",
        StreamNotFoundException => "Run 'cluster streams list' to list the streams.",
        ModelNotFoundException => "Run 'cluster learning models' to list the models.",
        _ => null,
    };

    private void Write(int exitCode, string message, string? hint, Exception? exception)
    {
        var trace = verbose ? exception?.ToString() : null;
        if (json)
        {
            var document = new ErrorDocument(
                new ErrorDetail(Kind(exitCode), exitCode, hint is null ? message : $"{message} {hint}", trace));
            error.WriteLine(JsonSerializer.Serialize(document, CliJson.Documents.ErrorDocument));
            return;
        }

        error.WriteLine(exitCode == ExitCode.Cancelled ? message : $"error: {message}");
        if (hint is not null)
            error.WriteLine(hint);

        if (trace is not null)
            error.WriteLine(trace);
    }
}
