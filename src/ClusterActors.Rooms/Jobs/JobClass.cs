using System.Reflection;
using ClusterActors.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>A registered <see cref="IRoomJob{TInput}"/>.</summary>
/// <param name="Name">The stored name of its input.</param>
/// <param name="Type">The class.</param>
/// <param name="Input">The type of its input.</param>
internal sealed record JobClass(string Name, Type Type, Type Input)
{
    private const int MaxNameLength = 64;

    public JobOptions Options { get; init; } = new();

    /// <summary>Returns one for each input that a class takes. They share their options.</summary>
    /// <exception cref="ArgumentException">The class is not a valid job.</exception>
    public static JobClass[] AllOf(Type type)
    {
        var options = new JobOptions();
        JobClass[] jobs =
        [
            .. from job in type.GetInterfaces()
               where job.IsGenericType && job.GetGenericTypeDefinition() == typeof(IRoomJob<>)
               let input = job.GenericTypeArguments[0]
               select new JobClass(input.GetCustomAttribute<RoomCallAttribute>()?.Name ?? input.Name, type, input) { Options = options },
        ];
        if (jobs.Length == 0 || type.IsAbstract)
            throw new ArgumentException($"{type.FullName} is not a job. Register a class that can be created, and that implements IRoomJob<TInput>.");
        if (jobs.FirstOrDefault(job => job.Input.IsAbstract) is { } open)
            throw new ArgumentException($"The input {open.Input.Name} of the job {type.FullName} is abstract. Implement IRoomJob for each concrete input.");
        if (jobs.FirstOrDefault(job => job.Name.Length is 0 or > MaxNameLength) is { } misnamed)
        {
            throw new ArgumentException(
                $"The name {Wording.Quote(misnamed.Name)} of the input of {type.FullName} must have 1-{MaxNameLength} characters. Set it with [RoomCall].");
        }

        return jobs;
    }

    /// <summary>Creates the job in a scope, and runs it.</summary>
    public Task RunAsync(IServiceProvider scope, object? input, RoomJobContext context, CancellationToken cancel) =>
        (Task)typeof(IRoomJob<>).MakeGenericType(Input).GetMethod(nameof(IRoomJob<>.RunAsync))!
            .Invoke(scope.GetRequiredService(Type), BindingFlags.DoNotWrapExceptions, null, [input, context, cancel], null)!;
}
