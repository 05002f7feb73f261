using Cluster.Sagas;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Runs each function of a saga in its own service scope. If the saga's class takes a service that is not a singleton, each scope also gets
/// its own instance of the class, and the function comes from that instance's definition.
/// </summary>
internal sealed class ScopedSaga(Type type, IServiceProvider root)
{
    private readonly bool _isShared = UserScope.CanShare(type, root);

    public SagaDefinition Define()
    {
        var definition = _isShared ? ((Saga)ActivatorUtilities.CreateInstance(root, type)).Build() : UserScope.Run(root, Build);
        return definition with { Steps = [.. definition.Steps.Select(Scoped)] };
    }

    private DefinedStep Scoped(DefinedStep step) => step with
    {
        RunAsync = Body(step, own => own.RunAsync),
        CompensateAsync = step.CompensateAsync is null ? null : Body(step, own => own.CompensateAsync!),
        Wait = step.Wait is not { } wait ? null : wait with
        {
            DueAt = (data, serializer, now) => Call(step, own => own.Wait!.DueAt(data, serializer, now)),
            Receive = wait.Receive is null ? null : signal =>
            {
                _ = wait.Receive(signal); // Throws if the payload has the wrong shape.
                return Body(step, own => own.Wait!.Receive!(signal));
            },
        },
        Child = step.Child is not { } child ? null : child with
        {
            Start = (data, serializer) => Call(step, own => own.Child!.Start(data, serializer)),
            Complete = (data, result, serializer) => Call(step, own => own.Child!.Complete(data, result, serializer)),
        },
    };

    private StepBody Body(DefinedStep step, Func<DefinedStep, StepBody> bodyOf) => async (identity, attempt, _, serializer, data, token) =>
    {
        await using var scope = new UserScope(root);
        return await bodyOf(StepIn(scope, step))(identity, attempt, scope.Services, serializer, data, token);
    };

    private T Call<T>(DefinedStep step, Func<DefinedStep, T> function) => UserScope.Run(root, scope => function(StepIn(scope, step)));

    private DefinedStep StepIn(UserScope scope, DefinedStep step) => _isShared
        ? step
        : Build(scope).Steps.FirstOrDefault(own => own.Name == step.Name) ?? throw new ClusterException(
            $"{type.Name}.Define no longer defines the step '{step.Name}'. It must define the same steps each time that it is called.");

    private SagaDefinition Build(UserScope scope) => ((Saga)scope.Create(type)).Build();
}
