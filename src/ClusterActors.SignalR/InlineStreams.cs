using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR;

/// <summary>Lets one thread write a room's change to all pages whose streams pass none of the application's code, which could block.</summary>
/// <remarks>It is the outermost filter, so a result that is still an <see cref="IRoomStream"/> was wrapped by neither the hub nor its filters.</remarks>
internal sealed class InlineStreams : IHubFilter
{
    public static void AddTo(IServiceCollection services) => services.Insert(
        0, ServiceDescriptor.Singleton<IConfigureOptions<HubOptions>>(new ConfigureOptions<HubOptions>(options => options.AddFilter(new InlineStreams()))));

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        ObservedStream.WrapperOf(invocationContext.HubMethod) is null ? next(invocationContext) : StreamAsync(next(invocationContext));

    private static async ValueTask<object?> StreamAsync(ValueTask<object?> invocation)
    {
        var result = await invocation.ConfigureAwait(false);
        (result as IRoomStream)?.ResumeInline();
        return result;
    }
}
