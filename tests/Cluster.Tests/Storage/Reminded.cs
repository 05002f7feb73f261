using Orleans.Runtime;

namespace Cluster.Tests.Storage;

public sealed class Reminded : Grain, IReminded, IRemindable
{
    private const string Name = "wake";
    private int _received;

    // The due time must not be too short. If it passes before the registration is written, Orleans waits a whole period.
    public Task RegisterAsync() => this.RegisterOrUpdateReminder(Name, TimeSpan.FromSeconds(3), TimeSpan.FromMinutes(1));

    public async Task UnregisterAsync() => await this.UnregisterReminder((await this.GetReminder(Name))!);

    public Task<int> CountAsync() => Task.FromResult(_received);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _received++;
        return Task.CompletedTask;
    }
}
