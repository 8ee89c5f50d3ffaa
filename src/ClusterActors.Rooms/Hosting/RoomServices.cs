using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Rooms;

/// <summary>Registers rooms, their jobs and schedules with a container.</summary>
public static class RoomServices
{
    /// <summary>Registers a room type, and <see cref="IRooms"/>. Its rooms run only on the workers that have registered it.</summary>
    /// <typeparam name="TRoom">The room's class. If its constructor takes a scoped service, the application fails to start.</typeparam>
    /// <param name="services">The services of the host, or those passed to the <c>ConfigureServices</c> of a loaded assembly.</param>
    /// <exception cref="ArgumentException">The class is not a valid room, or another class has the same name.</exception>
    public static IServiceCollection AddRoom<TRoom>(this IServiceCollection services)
        where TRoom : Room
    {
        ArgumentNullException.ThrowIfNull(services);
        PackageVersions.Check();
        var room = RoomClass.Of(typeof(TRoom));
        var namesake = Registered<RoomClass>(services).FirstOrDefault(other => other.Name == room.Name);
        if (namesake is null)
            services.AddSingleton(room);
        else if (namesake.Type != room.Type)
        {
            throw new ArgumentException(
                $"{namesake.Type} and {room.Type} are both named [Room(\"{room.Name}\")]. "
                + NameClash.Remedy(namesake.Type, room.Type, "Rename one of them."));
        }

        services.AddOptions();
        services.TryAddSingleton(new ServiceCatalog(services));
        services.TryAddSingleton<RoomRuntime>();
        services.TryAddSingleton<IRooms>(provider => provider.GetRequiredService<RoomRuntime>());

        // The room of a schedule can be placed on any worker that has rooms, also on one that registers no schedule.
        services.TryAddSingleton(provider => provider.GetRequiredService<RoomRuntime>().Schedules);
        services.TryAddSingleton<ScheduleOptions>();
        services.TryAddKeyedSingleton<IJobOptionsByRoom>(typeof(ScheduleRoom.RunJob), (provider, _) => provider.GetRequiredService<ScheduleOptions>());
        return Registered<RoomClass>(services).Any(other => other.Type == typeof(ScheduleRoom))
            ? services.AddRoomJob<ScheduleRoom.RunJob>()
            : services.AddRoom<ScheduleRoom>();
    }

    /// <summary>Registers a job that rooms can start. Register it on every worker that has those rooms.</summary>
    /// <typeparam name="TJob">A class that implements <see cref="IRoomJob{TInput}"/>. Its constructor can take any service.</typeparam>
    /// <param name="services">The services to which you add the rooms.</param>
    /// <exception cref="ArgumentException">The class is not a valid job, or another job takes an input of the same name.</exception>
    public static IServiceCollection AddRoomJob<TJob>(this IServiceCollection services)
        where TJob : class
    {
        ArgumentNullException.ThrowIfNull(services);
        foreach (var job in JobClass.AllOf(typeof(TJob)))
        {
            var namesake = Registered<JobClass>(services).FirstOrDefault(other => other.Name == job.Name);
            if (namesake is null)
                services.AddSingleton(job);
            else if (namesake.Type != job.Type || namesake.Input != job.Input)
            {
                throw new ArgumentException(
                    $"{namesake.Type.Name} and {job.Type.Name} both take an input named {job.Name}. "
                    + NameClash.Remedy(namesake.Input, job.Input, "Give each job its own input."));
            }
        }

        services.TryAddScoped<TJob>();
        return services;
    }

    /// <summary>Registers a job that rooms can start, with its own policy. Register it on every worker that has those rooms.</summary>
    /// <typeparam name="TJob">A class that implements <see cref="IRoomJob{TInput}"/>. Its constructor can take any service.</typeparam>
    /// <param name="services">The services to which you add the rooms.</param>
    /// <param name="configure">Sets the retries, the timeout and the concurrency. It is called immediately.</param>
    /// <exception cref="ArgumentException">The class is not a valid job, another job takes an input of the same name, or an option is invalid.</exception>
    public static IServiceCollection AddRoomJob<TJob>(this IServiceCollection services, Action<JobOptions> configure)
        where TJob : class
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = Registered<JobClass>(services.AddRoomJob<TJob>()).First(job => job.Type == typeof(TJob)).Options;
        configure(options);
        options.Checked($"the job {typeof(TJob).Name}");
        return services;
    }

    /// <summary>Runs a job on one instance of the fleet at the times of a cron expression. It is enough that one instance registers it.</summary>
    /// <remarks>
    /// Runs do not overlap. The times that pass during an outage or a long run become one run. The log scope of a run has the room type
    /// <c>fleet.schedule</c>, and the schedule's name as the room id.
    /// </remarks>
    /// <typeparam name="TJob">The job. Its constructor can take any service.</typeparam>
    /// <param name="services">The services of the host, or those passed to the <c>ConfigureServices</c> of a loaded assembly.</param>
    /// <param name="cron">Five fields, as in <c>0 3 * * *</c>, or six that begin with the second.</param>
    /// <param name="timeZone">The time zone of the expression. The default is UTC.</param>
    /// <param name="name">The name under which the schedule is stored and shown. The default is the name of the class.</param>
    /// <exception cref="ArgumentException">The expression is invalid, or another schedule has the same name.</exception>
    public static IServiceCollection AddFleetSchedule<TJob>(this IServiceCollection services, string cron, TimeZoneInfo? timeZone = null, string? name = null)
        where TJob : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(cron);
        var schedule = Schedule.Of(name ?? typeof(TJob).Name, typeof(TJob), cron, timeZone ?? TimeZoneInfo.Utc);
        var namesake = Registered<Schedule>(services).FirstOrDefault(other => other.Name == schedule.Name);
        if (namesake is null)
            services.AddSingleton(schedule);
        else if (namesake != schedule)
            throw new ArgumentException($"Two schedules are named {schedule.Name}. Pass another name for one of them.", nameof(name));
        services.TryAddScoped<TJob>();
        return services.AddRoom<ScheduleRoom>();
    }

    /// <summary>Sets the retries and the timeout of the runs of all schedules of a class.</summary>
    /// <typeparam name="TJob">The class that you pass to <see cref="AddFleetSchedule{TJob}"/>.</typeparam>
    /// <param name="services">The services to which you add the schedules.</param>
    /// <param name="configure">
    /// It is called immediately. <see cref="JobOptions.MaxSetAside"/> is 1 at first, and <see cref="JobOptions.MaxRunning"/> has no effect.
    /// </param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IServiceCollection ConfigureFleetSchedule<TJob>(this IServiceCollection services, Action<JobOptions> configure)
        where TJob : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        var policy = Registered<SchedulePolicy>(services).FirstOrDefault(other => other.Job == typeof(TJob));
        if (policy is null)
            services.AddSingleton(policy = new SchedulePolicy(typeof(TJob), ScheduleOptions.NewDefault()));
        configure(policy.Options);
        policy.Options.Checked($"the schedule {typeof(TJob).Name}");
        return services;
    }

    private static IEnumerable<T> Registered<T>(IServiceCollection services) =>
        services.Where(service => service.ServiceType == typeof(T)).Select(service => (T)service.ImplementationInstance!);
}
