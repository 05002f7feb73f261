using System.Globalization;
using Cluster.Backup;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Cluster.Silo.Backup;

/// <summary>Stages a new state of the cluster on this silo's disk, from a backup or from the surviving replicas, and orders it.</summary>
internal sealed class RestoreSeed(
    BackupHosts hosts,
    BackupSource source,
    TableRestore tables,
    StoredReminders reminders,
    RestoreOrders orders,
    ReplicaStorage storage,
    RegisterSpace space,
    ILocalSiloDetails local,
    IOptions<ClusterRegistersOptions> options,
    TimeProvider time)
{
    /// <summary>A full silo exceeds its quota somewhat, because internal writes continue. Its backup must still be restorable.</summary>
    private const double MaxOfQuota = 1.5;

    /// <summary>Silos that miss the notification find the order by polling well within this time.</summary>
    private static readonly TimeSpan HoldUntilStopped = TimeSpan.FromSeconds(25);

    /// <summary>A lower bound for the creation time of the maps that 0.1.0 founded, which do not record it.</summary>
    private static readonly DateTimeOffset FirstRelease = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private string[] GivenUp => RegisterMaster.GivenUp(options.Value);

    public StagedState Stage(Guid id) => new(storage.Folder, id);

    /// <exception cref="ClusterException">A restore cannot begin now.</exception>
    public async Task<IReadOnlyList<BackupSilo>> CheckAsync(bool mayReplace)
    {
        RefuseSecond((await orders.ReadAsync()).Order);
        var silos = await hosts.AskAllAsync();
        RefuseUnawaitable([.. silos.Select(silo => silo.Status.Name)]);
        return mayReplace || !await HasDataAsync(silos) ? silos : throw new ClusterException(
            "The cluster holds data, or may on a silo that is not running, and a restore replaces all of it. Nothing was changed. "
            + "Pass --replace to do so.");
    }

    /// <summary>Restores the backup that was written to the stage.</summary>
    public async Task RestoreAsync(
        Guid id, bool mayReplace, long tokensAbove, TableCopies? copies, bool skipsDamaged, CancellationToken cancellationToken)
    {
        var staged = Stage(id);
        await using var file = File.OpenRead(staged.BackupPath);
        var summary = await BackupFile.VerifyAsync(file, $"The backup that reached {local.Name}", cancellationToken);
        var saved = SavedTables.Read(file, () => File.OpenRead(staged.BackupPath));
        var savedReminders = staged.Reminders;
        if (savedReminders is [_, ..] && !reminders.IsConfigured)
            throw new ClusterException("The backup has reminders. Nothing was changed. Configure Orleans:Reminders on all silos first.");

        // Copying can take long, so it comes before the floor and the lock epochs are chosen.
        if (await tables.RestoreAllAsync(saved, copies, id, skipsDamaged, cancellationToken) is { } catalog)
            staged.SaveCatalog(catalog);
        var floor = await BuildAsync(staged, summary.TakenAt, tokensAbove, cancellationToken);
        await CheckAsync(mayReplace);
        var order = new RestoreOrder(id, local.Name, floor, IsRecovery: false) { Convergent = staged.Convergent };
        await OrderAsync(order with { AwaitsReminders = savedReminders is not null && reminders.IsConfigured }, cancellationToken);
    }

    public async Task<RecoveryPlan> PlanRecoveryAsync(string? from)
    {
        var silos = (await CheckAsync(mayReplace: true)).Select(silo => silo.Status).ToList();
        return CutPlan.ForRecovery(silos, from).Describe(silos);
    }

    /// <summary>No write is acknowledged from the cut until the silos stop, so none is lost that the surviving disks held.</summary>
    public async Task RecoverAsync(Guid id, RecoveryPlan agreed, long tokensAbove, CancellationToken cancellationToken)
    {
        await using var cut = new ClusterCut(await CheckAsync(mayReplace: true), time);
        var frozen = await cut.FreezeAsync();
        var plan = CutPlan.ForRecovery(frozen, agreed.Survivors[0]);
        var found = plan.Describe(frozen);
        if (found.GivenUp.Except(agreed.GivenUp).Any() || found.WholeShards < agreed.WholeShards || found.LostShards > agreed.LostShards)
            throw new ClusterException("The silos have changed since the recovery was planned. Nothing was changed; plan it again.");

        var staged = Stage(id);
        await using (var file = staged.CreateBackup())
            await source.WriteRegistersAsync(file, cut, plan, cancellationToken);

        var floor = await BuildAsync(staged, time.GetUtcNow(), tokensAbove, cancellationToken);
        if (!await cut.LeaveHeldAsync(HoldUntilStopped))
            throw new ClusterException("A silo kept serving while its registers were read. Nothing was changed; try again.");
        await OrderAsync(new(id, local.Name, floor, IsRecovery: true) { Convergent = staged.Convergent }, cancellationToken);
    }

    /// <summary>Deletes what was staged, unless an order names it.</summary>
    public async Task DiscardAsync(Guid id)
    {
        if ((await orders.ReadAsync()).Order?.Id != id)
            Stage(id).Delete();
    }

    public async Task<RestoreStatus> GetStatusAsync(Guid id)
    {
        var (order, _) = await orders.ReadAsync();
        if (order?.Id != id || order.Abandoned is not null)
            return new(RestoreStage.Abandoned, order?.Id == id ? order.Abandoned : "It was not ordered, or a later one has replaced it.");
        if (order.IsPending)
            return new(RestoreStage.Restarting, $"These silos have to stop and start again: {BackupHosts.Join(order.Silos)}.");

        var (silos, silent) = await hosts.AskAsync();
        var away = order.Silos.Except(silos.Select(silo => silo.Status.Name)).Union(silent).Except(GivenUp).ToList();
        if (away.Count > 0)
            return new(RestoreStage.Replicating, $"These silos are not running yet: {BackupHosts.Join(away)}.");
        var reasons = await Task.WhenAll(silos.Select(silo => silo.Host.AwaitsAsync(order.Convergent)));
        var awaited = reasons.FirstOrDefault(reason => reason is not null);
        return new(awaited is null ? RestoreStage.Done : RestoreStage.Replicating, awaited);
    }

    private static void RefuseSecond(RestoreOrder? order)
    {
        if (order is { IsPending: true })
            throw new ClusterException("Another restore or recovery was ordered, and the silos are about to restart. Wait until it ends.");
    }

    /// <summary>An order waits for silos by name. It would skip a given-up silo, and wait forever for a randomly named one.</summary>
    private void RefuseUnawaitable(string[] names)
    {
        if (names.Intersect(GivenUp).ToList() is { Count: > 0 } givenUp)
        {
            throw new ClusterException(
                $"Cluster:Registers:GivenUp names running silos: {BackupHosts.Join(givenUp)}. Nothing was changed. "
                + "Remove them from that setting and restart the silos first.");
        }

        if (names.Where(name => RegisterMaster.GeneratedSiloName().IsMatch(name)).ToList() is { Count: > 0 } drawn)
        {
            throw new ClusterException(
                $"These silos would restart under other names: {BackupHosts.Join(drawn)}. Nothing was changed. "
                + "Give each a name with Orleans:Name, or stop it.");
        }
    }

    private async Task<bool> HasDataAsync(IReadOnlyList<BackupSilo> silos)
    {
        var members = silos.SelectMany(silo => silo.Status.ParseMap()?.MemberNames ?? []);
        if (members.Except(silos.Select(silo => silo.Status.Name)).Any()
            || (await Task.WhenAll(silos.Select(silo => silo.Host.HasDataAsync()))).Contains(true))
        {
            return true;
        }

        await using var rows = await orders.Storage.OpenSnapshotAsync(CancellationToken.None);
        return await rows.ReadAsync(withPayloads: false).AnyAsync(BackupContent.IsData) || await reminders.ReadAsync() is [_, ..];
    }

    /// <summary>
    /// Builds the staged state and returns its floor. The floor exceeds all epochs in the backup and the cluster. It also exceeds the
    /// clock, to cover epochs that were lost with the disks.
    /// </summary>
    private async Task<long> BuildAsync(StagedState staged, DateTimeOffset asOf, long tokensAbove, CancellationToken cancellationToken)
    {
        var head = BackupContent.ReadAll(staged.BackupPath).OfType<BackupContent.Floor>().First();
        var silos = await hosts.AskAllAsync();
        var known = silos.Select(silo => CutPlan.Highest(silo.Status.ParseMap()))
            .Append(head.Time)
            .Append((await orders.ReadAsync()).Order?.Floor ?? 0);
        var now = time.GetUtcNow();
        var floor = Math.Max(now.ToUnixTimeMilliseconds(), known.Max()) + ConfigurationRecovery.Ahead;
        var present = await LockEpochs.ReadRowsAsync(orders.Storage);
        present.AddRange((await Task.WhenAll(silos.Select(silo => silo.Host.ReadLockEpochsAsync()))).SelectMany(LockEpochs.Copies));
        var founded = head.FirstEpoch > 1 ? DateTimeOffset.FromUnixTimeMilliseconds(head.FirstEpoch) : FirstRelease;
        await staged.BuildAsync(
            local.Name, floor, copies => LockEpochs.Raise(copies, present, now - asOf, now - founded, tokensAbove), cancellationToken);

        // A seed that ran out of memory would do so after the old state was replaced, and at each start.
        return staged.Bytes <= space.Quota * MaxOfQuota ? floor : throw new ClusterException(string.Create(
            CultureInfo.InvariantCulture,
            $"The registers take {staged.Bytes / 1048576.0:N0} MiB. Silo {local.Name} has to hold them all at first, and its quota is "
            + $"{space.Quota / 1048576.0:N0} MiB. Nothing was changed. "
            + $"Give the silos more memory, or raise {ClusterRegistersOptions.SectionName}:QuotaBytes."));
    }

    private async Task OrderAsync(RestoreOrder order, CancellationToken cancellationToken)
    {
        var silos = await hosts.AskAllAsync();
        var (last, eTag) = await orders.ReadAsync();
        RefuseSecond(last);
        if (last?.Floor >= order.Floor)
            throw new ClusterException("Another restore or recovery was ordered meanwhile. Nothing was changed; try again.");
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            await orders.WriteAsync(order with { Silos = [.. silos.Select(silo => silo.Status.Name)], Applied = last?.Applied ?? 0 }, eTag);

            // A silo that has joined meanwhile may have looked for an order too early. One that joins later finds it as it becomes active.
            await hosts.RefreshAsync();
            var members = hosts.Members.Select(member => member.Name).ToList();
            await orders.ChangeAsync(order.Id, ordered => ordered with { Silos = [.. ordered.Silos.Union(members)] });
        }
        catch (InconsistentStateException)
        {
            throw new ClusterException("Another restore or recovery was ordered at the same moment. Wait for it to finish.");
        }
        catch (Exception failure)
        {
            throw new OutcomeUnknownException($"It is not known whether the silos will restart with the new state: {failure.Message}");
        }

        // A silo that misses this finds the order by itself.
        await Task.WhenAll(silos.Select(silo => silo.Host.WakeAsync())).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
