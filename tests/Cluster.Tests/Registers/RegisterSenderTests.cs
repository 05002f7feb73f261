using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;

namespace Cluster.Tests.Registers;

public sealed class RegisterSenderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Write_WhoseTimeRunsOutInLineForASilentSilo_EndsWithoutEffect()
    {
        var silo = new SilentSilo();
        var (sender, waiting) = (new RegisterSender(silo), Write(3));
        sender.Send(Write(1), Write(2));
        await silo.Asked.Task;

        sender.Send(waiting);
        silo.Now = Timeout;
        silo.Answer.SetException(new TimeoutException());

        Assert.Equal(RegisterReplyKind.NoQuorum, (await waiting.Reply).Kind);
        Assert.Equal(2, silo.Sent);
    }

    private static RegisterCall Write(long number) =>
        new(
            new RegisterOp { Id = new RegisterOpId(Guid.Empty, number), Name = "a", Kind = RegisterOpKind.Write, Timeout = Timeout },
            Timeout);

    private sealed class SilentSilo : IRegisterRoute
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<RegisterBatchReply> Answer { get; } = new();

        public int Sent { get; private set; }

        public object? Destination => null;

        public TimeSpan Now { get; set; }

        public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left)
        {
            Sent += ops.Length;
            Asked.TrySetResult();
            return Answer.Task;
        }

        public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left) => Answer.Task;

        public void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply) => Assert.Fail("The silo never answers.");

        public void OnNoResponse(RegisterCall call, Exception failure) => call.EndUnanswered();

        public void OnUnknownOperation(RegisterCall call) => call.EndUnanswered();
    }
}
