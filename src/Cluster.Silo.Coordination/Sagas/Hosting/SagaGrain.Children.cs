using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Sends and receives the messages of <see cref="SagaChildren"/>. If a receiver throws, the sender repeats its message.</summary>
internal sealed partial class SagaGrain
{
    public async Task<bool?> StartChildAsync(SagaStart start, int version, SagaParent parent, CancellationToken cancellationToken)
    {
        try
        {
            return await StartAsync(start, version, parent, cancellationToken);
        }
        catch (ArgumentException)
        {
            // The next attempt may reach a silo that has the child's code.
            DeactivateIfUnknown();
            throw;
        }
    }

    public Task CancelChildAsync(CancellationToken cancellationToken) => DecideAsync(
        record =>
        {
            if (record is not { State: SagaState.Running, Parent: { } parent })
                return null;

            if (_driver is not { IsPaused: false } driver)
                return $"The child saga {Id} cannot be canceled now: {_problem}";

            // A child that is past its pivot refuses. It completes, and then the parent compensates its step.
            _ = driver.Cancel(parent.Id, "The parent saga rolls back.", Now);
            return null;
        },
        cancellationToken);

    public async Task ReportChildAsync(ChildReport report, CancellationToken cancellationToken)
    {
        // Only a fresh read can show that the report is not needed: a second activation may have started the child.
        var (stored, step) = ((await Register.ReadAsync(cancellationToken: cancellationToken)).Value?.Migrated(), report.Parent.Step);
        var isOwnParent = stored?.Incarnation == report.Parent.Incarnation;

        // An archived parent has ended, and its register has no steps.
        if (!isOwnParent || stored!.ArchivePage is not null || !stored.Steps[step].AwaitsChild)
            return;

        await RefreshAsync(cancellationToken);
        await DecideAsync(record => Receive(record, step, report), cancellationToken);
    }

    /// <summary>Applies a child's report. Returns why the child must repeat it, or null.</summary>
    private string? Receive(SagaRecord record, int step, ChildReport report)
    {
        if (record.Incarnation != report.Parent.Incarnation || record.Steps[step].Child == ChildPhase.None)
            return $"The parent saga {Id} is being taken over by another silo.";

        if (!record.Steps[step].AwaitsChild)
            return null;

        if (_driver is not { IsPaused: false } driver)
            return $"The parent saga {Id} is paused: {_problem}";

        if (report.Outcome != SagaState.Completed)
        {
            var outcome = report.Outcome == SagaState.Compensated ? "rolled back" : "was terminated";
            driver.ChildFailed(step, report.Outcome, Short($"The child saga {outcome}: {report.Failure?.TrimEnd('.')}."), Now);
            return null;
        }

        var child = _definition!.Steps[step].Child!;
        if (TryFinish(driver, step, new StepEnd(data => child.Complete(data, report.Data, services.Serializer), [])) is not { } error)
            return null;

        driver.Stuck(step, Short(error));
        return $"The parent saga {Id} cannot use the result. {error}";
    }

    /// <summary>Delivers a message to the parent or a child once. Runs off the grain's scheduler.</summary>
    private Task SendAsync(SagaRecord record, OutboxMessage message, CancellationToken cancellationToken)
    {
        if (message.Purpose == MessagePurpose.ReportToParent)
        {
            var report = new ChildReport(record.Parent!, record.State, record.Failure, record.Data);
            return services.Grains.GetGrain<ISagaGrain>(report.Parent.Id).ReportChildAsync(report, cancellationToken);
        }

        var step = message.Step!.Value;
        var grain = services.Grains.GetGrain<ISagaGrain>(SagaChildren.IdOf(Id, record, step));
        if (message.Purpose == MessagePurpose.CancelChild)
            return grain.CancelChildAsync(cancellationToken);

        var child = _definition!.Steps[step].Child!;
        var start = new SagaStart(child.Kind, ClusterSagas.NewRequest(), child.Start(record.Data, services.Serializer), null);
        var parent = new SagaParent(Id, record.Incarnation, step);
        var version = services.Catalog.Find(child)!.Version;
        return SagaMoves.FollowAsync(() => grain.StartChildAsync(start, version, parent, cancellationToken));
    }
}
