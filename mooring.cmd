@echo off
rem Starts Mooring on Windows. Builds the program when it is missing, or Git has changed the commit.
rem
rem   MOORING_JAVA_OPTS   more options for the JVM, such as -Xmx4g
rem   JAVA_HOME           the JDK to use, 25 or newer; without it, the java on the PATH
setlocal DisableDelayedExpansion
set "project=%~dp0"
set "jar=%project%cli\target\mooring.jar"
set "java=java"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"

rem Before Java 25, this option is unknown or experimental.
"%java%" -XX:+UseCompactObjectHeaders -version >nul 2>&1
if errorlevel 1 goto no_java

rem Git's log of HEAD grows with each pull, checkout and commit.
for %%f in ("%project%.git\logs\HEAD") do set "built=%jar%.built%%~zf"
if not exist "%jar%" goto build
if exist "%built%" goto start

:build
call mvn -B --version 2>nul | findstr /r /c:"Apache Maven 3\.[1-9][0-9]" /c:"Apache Maven [4-9]" >nul
if errorlevel 1 goto no_maven
del "%jar%.built*" >nul 2>&1
echo mooring: building (takes 1 to 4 minutes; the first build downloads dependencies) 1>&2
pushd "%project%"
call mvn -B -q -Pprogram -pl cli -am package 1>&2
set "status=%errorlevel%"
popd
if not "%status%"=="0" goto no_build
type nul >"%built%"

:start
set "options=-XX:+ExitOnOutOfMemoryError -XX:-OmitStackTraceInFastThrow -Dfile.encoding=UTF-8"
"%java%" %options% --sun-misc-unsafe-memory-access=allow %MOORING_JAVA_OPTS% -jar "%jar%" %*
exit /b %errorlevel%

:no_java
echo mooring: Java 25 or later is required. Install it, or set JAVA_HOME 1>&2
exit /b 1

:no_maven
echo mooring: the build requires Maven 3.10 or later. Install it, and put mvn on the PATH 1>&2
exit /b 1

:no_build
echo mooring: the build failed. It requires a full JDK, not only a Java runtime 1>&2
exit /b 1
